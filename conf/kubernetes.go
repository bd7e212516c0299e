package conf

import (
	"errors"
	"net"
	"regexp"
	"strings"
)

// serviceAccount is where Kubernetes mounts the files of a pod's service account.
const serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount"

var podName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*-\d{1,9}$`)

func isPod(text string) error {
	if text != "" && !podName.MatchString(text) {
		return errors.New("is not a name that ends with a dash and a number")
	}
	return nil
}

// settleKubernetes finds the API server of the node's pod.
func (l *loader) settleKubernetes(environ []string) {
	if l.cfg.KubernetesPod == "" {
		return
	}
	var host, port string
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		switch name {
		case "KUBERNETES_SERVICE_HOST":
			host = value
		case "KUBERNETES_SERVICE_PORT":
			port = value
		}
	}
	if host == "" || port == "" {
		l.fault(Fault{
			Source: l.from["kubernetes-pod"], Key: "kubernetes-pod",
			Reason: "needs KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, which Kubernetes sets in each pod",
		})
		return
	}
	l.cfg.KubernetesAPI = net.JoinHostPort(host, port)
	l.cfg.KubernetesAccount = serviceAccount
}
