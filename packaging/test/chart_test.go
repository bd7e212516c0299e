package test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const namespace = "shop"

// release is the rendered chart.
type release struct {
	set      *appsv1.StatefulSet
	services map[string]*corev1.Service
	config   *corev1.ConfigMap
	budget   *policyv1.PodDisruptionBudget
	account  *corev1.ServiceAccount
	role     *rbacv1.Role
	binding  *rbacv1.RoleBinding
}

// helm runs helm with the values that the chart requires.
func helm(t *testing.T, args ...string) (string, error) {
	binary, err := buildHelm()
	must(t, err)
	required := []string{args[0], "--namespace", namespace, "--kube-version=1.35.0", "--set=image.repository=rldb,secret=keys"}
	return try(binary, append(required, args[1:]...)...)
}

// render renders the release "rldb". Unknown and repeated fields fail the test.
func render(t *testing.T, args ...string) release {
	t.Helper()
	text, err := helm(t, append([]string{"template", "rldb", "../chart"}, args...)...)
	must(t, err)
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(appsv1.AddToScheme, corev1.AddToScheme, policyv1.AddToScheme, rbacv1.AddToScheme)
	must(t, builder.AddToScheme(scheme))
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	r := release{services: map[string]*corev1.Service{}}
	for document := range strings.SplitSeq(text, "\n---\n") {
		object, _, err := decoder.Decode([]byte(document), nil, nil)
		if err != nil {
			t.Fatalf("%v:\n%s", err, document)
		}
		switch o := object.(type) {
		case *appsv1.StatefulSet:
			r.set = o
		case *corev1.Service:
			r.services[o.Name] = o
		case *corev1.ConfigMap:
			r.config = o
		case *policyv1.PodDisruptionBudget:
			r.budget = o
		case *corev1.ServiceAccount:
			r.account = o
		case *rbacv1.Role:
			r.role = o
		case *rbacv1.RoleBinding:
			r.binding = o
		default:
			t.Fatalf("the chart has a %T", o)
		}
	}
	return r
}

// port returns the number of a port of the pods, or 0.
func (r release) port(name intstr.IntOrString) int32 {
	for _, p := range r.set.Spec.Template.Spec.Containers[0].Ports {
		if p.Name == name.StrVal {
			return p.ContainerPort
		}
	}
	return 0
}

const allValues = `--set-json={"replicas": 5, "image": {"tag": "1", "pullSecrets": ["a"]}, "tls": {"secret": "tls", "authClients": "yes"},
	"settings": {"maxmemory": 2000000000, "engine": "lsm"}, "env": [{"name": "GOGC", "value": "50"}], "storage": {"className": "ssd"},
	"separateMachines": true, "podAnnotations": {"a": "b: c"}, "nodeSelector": {"disk": "1"}, "priorityClassName": "high",
	"tolerations": [{"key": "db", "operator": "Exists"}], "zones": {"whenUnsatisfiable": "DoNotSchedule"}}`

func TestChartFitsTogether(t *testing.T) {
	_, err := helm(t, "lint", "--strict", "../chart")
	must(t, err)
	for _, values := range []string{"--set=replicas=3", "--set=zones.label=", allValues} {
		r := render(t, values)
		pod := r.set.Spec.Template
		selectors := []*metav1.LabelSelector{r.set.Spec.Selector, r.budget.Spec.Selector}
		for _, c := range pod.Spec.TopologySpreadConstraints {
			selectors = append(selectors, c.LabelSelector)
		}
		for _, s := range r.services {
			selectors = append(selectors, &metav1.LabelSelector{MatchLabels: s.Spec.Selector})
			for _, p := range s.Spec.Ports {
				if r.port(p.TargetPort) != p.Port {
					t.Errorf("the port %s of %s leads nowhere", p.Name, s.Name)
				}
			}
		}
		for _, s := range selectors {
			if len(s.MatchLabels) == 0 || !labels.SelectorFromSet(s.MatchLabels).Matches(labels.Set(pod.Labels)) {
				t.Errorf("%v does not select just the pods", s)
			}
		}
		members := r.services[r.set.Spec.ServiceName].Spec
		subject := r.binding.Subjects[0]
		for what, holds := range map[string]bool{
			"pods have names before they are ready": members.ClusterIP == "None" && members.PublishNotReadyAddresses,
			"programs reach only ready pods":        !r.services["rldb"].Spec.PublishNotReadyAddresses,
			"pods start together":                   r.set.Spec.PodManagementPolicy == appsv1.ParallelPodManagement,
			"one pod may be evicted":                r.budget.Spec.MaxUnavailable.IntValue() == 1,
			"the account exists":                    pod.Spec.ServiceAccountName == r.account.Name,
			"the account has the role": subject.Name == r.account.Name && subject.Namespace == namespace &&
				r.binding.RoleRef.Name == r.role.Name,
		} {
			if !holds {
				t.Errorf("%s: it is not true that %s", values, what)
			}
		}
	}
	contains(t, render(t, allValues).config.Data["rldb.json"], `"maxmemory": 2000000000`, `"port": 0`, `"forward": "all"`)
}

func TestOnlySettingsRestartPods(t *testing.T) {
	before := render(t).set.Spec.Template
	if !reflect.DeepEqual(before, render(t, "--set=replicas=7").set.Spec.Template) {
		t.Error("scaling restarts the pods")
	}
	if reflect.DeepEqual(before, render(t, "--set=settings.timeout=7").set.Spec.Template) {
		t.Error("a new setting does not restart the pods")
	}
}

func TestChartRefusesBadValues(t *testing.T) {
	for value, want := range map[string]string{
		"replicas=2":             "replicas",
		"replica=5":              "replica",
		"secret=":                "secret must name a Secret",
		"image.repository=":      "image.repository must say",
		"settings.port=7000":     "settings.port cannot be given",
		"settings.requirepass=a": "settings.requirepass cannot be given",
		"settings.masterauth=a":  "would be in a ConfigMap",
		"settings.n=5":           "replicas must be at least settings.n",
	} {
		_, err := helm(t, "template", "rldb", "../chart", "--set", value)
		_, printed, _ := strings.Cut(fmt.Sprint(err), "\n")
		contains(t, printed, want)
	}
}
