package test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// player plays the part of Kubernetes: it runs the pods of a release as Docker containers. Only the test's goroutine
// may call its methods, except for dial.
type player struct {
	t       *testing.T
	image   string
	api     *api
	secrets map[string]map[string]string
	last    netip.Addr // the address of the newest pod
	volumes string     // the directory with the persistent volumes

	mu        sync.Mutex     // guards endpoints
	endpoints map[int]string // by ordinal: the addresses behind the service

	pods map[int]netip.Addr // by ordinal
}

func newPlayer(t *testing.T, secrets map[string]map[string]string) *player {
	p := &player{t: t, secrets: secrets, volumes: t.TempDir(), pods: map[int]netip.Addr{}, endpoints: map[int]string{}}
	_, p.image, _ = strings.Cut(run(t, "docker", "load", "--input", released(t, "*_ARCH.image.tar.gz")), "Loaded image: ")
	// Each pod gets a new address. Docker allows that only in a given subnet, so it first chooses a free one.
	run(t, "docker", "network", "create", "--internal", unique)
	subnet := run(t, "docker", "network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", unique)
	run(t, "docker", "network", "rm", unique)
	run(t, "docker", "network", "create", "--subnet", subnet, unique)
	t.Cleanup(func() {
		for i := range p.pods {
			if t.Failed() {
				t.Logf("pod %d:\n%s", i, run(t, "sh", "-c", `docker logs "$0" 2>&1 | grep -v DEBUG | tail -n 40`, container(i)))
			}
			run(t, "docker", "rm", "--force", container(i))
		}
		run(t, "docker", "network", "rm", unique)
	})
	p.last = netip.MustParsePrefix(subnet).Addr().Next() // this machine
	p.api = startAPI(t, p.last.AsSlice())
	return p
}

func container(ordinal int) string { return fmt.Sprint(unique, "-", ordinal) }

func (p *player) release() *release { return p.api.release.Load() }

// apply starts and stops pods until their number is that of the release, and waits until all are ready.
func (p *player) apply(r release) {
	p.api.release.Store(&r)
	var surplus []int
	for i := int(*r.set.Spec.Replicas); i < len(p.pods); i++ {
		surplus = append(surplus, i)
	}
	p.stop(0, surplus...)
	for i := len(p.pods); i < int(*r.set.Spec.Replicas); i++ {
		p.start(i)
	}
	p.awaitReady()
}

// start creates a pod from the template.
func (p *player) start(ordinal int) {
	r := p.release()
	spec := r.set.Spec.Template.Spec
	c := spec.Containers[0]
	name := fmt.Sprint(r.set.Name, "-", ordinal)
	p.last = p.last.Next()
	args := []string{
		"run", "--detach", "--name", container(ordinal), "--hostname", name, "--no-healthcheck",
		"--network", unique, "--ip", p.last.String(),
		"--network-alias", fmt.Sprintf("%s.%s.%s.svc.cluster.local", name, r.set.Spec.ServiceName, namespace),
		"--dns=127.0.0.1", // names of pods that do not exist must not be looked up elsewhere
		fmt.Sprintf("--user=%d:%d", *spec.SecurityContext.RunAsUser, *spec.SecurityContext.RunAsGroup),
		fmt.Sprint("--read-only=", *c.SecurityContext.ReadOnlyRootFilesystem),
		fmt.Sprint("--cap-drop=", c.SecurityContext.Capabilities.Drop[0]),
		fmt.Sprint("--security-opt=no-new-privileges=", !*c.SecurityContext.AllowPrivilegeEscalation),
		fmt.Sprint("--memory=", c.Resources.Limits.Memory().Value()),
		"--volume", p.files(map[string]string{"token": token, "namespace": namespace, "ca.crt": p.api.authority}, 0o644) +
			":/var/run/secrets/kubernetes.io/serviceaccount:ro",
	}
	for _, m := range c.VolumeMounts {
		args = append(args, "--volume", p.volume(m.Name, name)+":"+m.MountPath+map[bool]string{true: ":ro"}[m.ReadOnly])
	}
	for _, v := range p.environment(name, fmt.Sprint("zone-", ordinal%3)) {
		args = append(args, "--env", v)
	}
	args = append(append(append(args, "--entrypoint", c.Command[0], p.image), c.Command[1:]...), c.Args...)
	run(p.t, "docker", args...)
	p.pods[ordinal] = p.last
}

// environment returns the variables of a pod: those of the namespace's services, and those of the template.
func (p *player) environment(pod, zone string) []string {
	all := []string{"KUBERNETES_SERVICE_HOST=" + p.api.addr.IP.String(), fmt.Sprint("KUBERNETES_SERVICE_PORT=", p.api.addr.Port)}
	for _, service := range []string{"RLDB", "RLDB_METRICS"} {
		for v := range strings.FieldsSeq(`SERVICE_HOST=10.96.0.7 SERVICE_PORT=6379 SERVICE_PORT_REDIS=6379 PORT=tcp://10.96.0.7:6379
			PORT_6379_TCP=tcp://10.96.0.7:6379 PORT_6379_TCP_PROTO=tcp PORT_6379_TCP_PORT=6379 PORT_6379_TCP_ADDR=10.96.0.7`) {
			all = append(all, service+"_"+v)
		}
	}
	fields := map[string]string{"metadata.name": pod, "metadata.labels['" + corev1.LabelTopologyZone + "']": zone}
	var earlier []string
	for _, v := range p.release().set.Spec.Template.Spec.Containers[0].Env {
		value := strings.NewReplacer(earlier...).Replace(v.Value)
		if v.ValueFrom != nil {
			value = fields[v.ValueFrom.FieldRef.FieldPath]
		}
		earlier = append(earlier, "$("+v.Name+")", value)
		all = append(all, v.Name+"="+value)
	}
	return all
}

// volume returns the directory of a pod's volume.
func (p *player) volume(name, pod string) string {
	r := p.release()
	if name == r.set.Spec.VolumeClaimTemplates[0].Name {
		dir := filepath.Join(p.volumes, pod)
		must(p.t, os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700))
		p.share(dir, 0o770|os.ModeSetgid)
		return dir
	}
	for _, v := range r.set.Spec.Template.Spec.Volumes {
		switch {
		case v.Name != name:
		case v.EmptyDir != nil:
			return p.files(nil, 0)
		case v.ConfigMap != nil && v.ConfigMap.Name == r.config.Name:
			return p.files(r.config.Data, 0o644)
		case v.Secret != nil:
			return p.files(p.secrets[v.Secret.SecretName], os.FileMode(*v.Secret.DefaultMode))
		}
	}
	p.t.Fatalf("there is no volume %s", name)
	return ""
}

// files returns a new directory with files.
func (p *player) files(texts map[string]string, mode os.FileMode) string {
	dir := p.t.TempDir()
	p.share(dir, 0o770)
	for name, text := range texts {
		must(p.t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		p.share(filepath.Join(dir, name), mode)
	}
	return dir
}

// share gives a file to root and to the pods' group.
func (p *player) share(path string, mode os.FileMode) {
	must(p.t, os.Chown(path, 0, int(*p.release().set.Spec.Template.Spec.SecurityContext.FSGroup)))
	must(p.t, os.Chmod(path, mode))
}

// awaitReady waits until all pods pass their probes, and adds them to the service.
func (p *player) awaitReady() {
	r := p.release()
	c := r.set.Spec.Template.Spec.Containers[0]
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * time.Second}
	for i, ip := range p.pods {
		for _, probe := range []*corev1.Probe{c.StartupProbe, c.LivenessProbe, c.ReadinessProbe} {
			eventually(p.t, func() error {
				reply, err := client.Get(fmt.Sprintf("http://%s:%d%s", ip, r.port(probe.HTTPGet.Port), probe.HTTPGet.Path))
				if err != nil {
					return err
				}
				defer reply.Body.Close()
				if reply.StatusCode != http.StatusOK {
					why, _ := io.ReadAll(reply.Body)
					return fmt.Errorf("pod %d: %s", i, why)
				}
				return nil
			})
		}
		p.mu.Lock()
		p.endpoints[i] = fmt.Sprint(ip, ":", r.port(r.services["rldb"].Spec.Ports[0].TargetPort))
		p.mu.Unlock()
	}
}

// stop deletes pods at the same time. Each must exit with code.
func (p *player) stop(code int, ordinals ...int) {
	if len(ordinals) == 0 {
		return
	}
	spec := p.release().set.Spec.Template.Spec
	var names []string
	p.mu.Lock()
	for _, i := range ordinals {
		delete(p.endpoints, i)
		names = append(names, container(i))
	}
	p.mu.Unlock()
	<-time.After(time.Duration(spec.Containers[0].Lifecycle.PreStop.Sleep.Seconds) * time.Second)
	grace := min(*spec.TerminationGracePeriodSeconds, int64(patience.Seconds()))
	run(p.t, "docker", append([]string{"stop", "-t", fmt.Sprint(grace)}, names...)...)
	for _, i := range ordinals {
		if got := run(p.t, "docker", "wait", container(i)); got != fmt.Sprint(code) {
			p.t.Fatalf("pod %d has exited with %s, want %d", i, got, code)
		}
		run(p.t, "docker", "rm", container(i))
		delete(p.pods, i)
	}
}

// dial connects to the service, which chooses any ready pod.
func (p *player) dial(ctx context.Context) (net.Conn, error) {
	var addrs []string
	p.mu.Lock()
	for _, addr := range p.endpoints {
		addrs = append(addrs, addr)
	}
	p.mu.Unlock()
	if len(addrs) == 0 {
		return nil, errors.New("no pod is ready")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", addrs[rand.N(len(addrs))])
}
