package conf

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// addresses is a list of addresses to listen on, separated by spaces or commas.
type addresses struct{ at *[]BindAddress }

const maxAddresses = 16 // as in Redis

func (k addresses) set(text string) error {
	parts := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ',' })
	if len(parts) > maxAddresses {
		return errors.New("Too many bind addresses specified.") // Redis's text
	}
	var list []BindAddress
	for _, part := range parts {
		a, err := parseAddress(part)
		if err != nil {
			return err
		}
		same := func(b BindAddress) bool { return a.Network == b.Network && a.Host == b.Host }
		if slices.ContainsFunc(list, same) {
			return fmt.Errorf("%q is given twice", part)
		}
		list = append(list, a)
	}
	*k.at = list
	return nil
}

func (k addresses) text() string {
	texts := make([]string, len(*k.at))
	for i, a := range *k.at {
		texts[i] = a.Text
	}
	return strings.Join(texts, " ")
}

func (k addresses) allowed() string {
	return "IP addresses or host names, without a port; * for all of IPv4, ::* for all of IPv6; " +
		"a - before an address that may be missing"
}
func (k addresses) shapes() shape { return asArray }

func parseAddress(text string) (BindAddress, error) {
	a := BindAddress{Text: text, Network: "tcp"}
	a.Host, a.Optional = strings.CutPrefix(text, "-")
	switch a.Host {
	case "*":
		a.Network, a.Host = "tcp4", ""
		return a, nil
	case "::*":
		a.Network, a.Host = "tcp6", ""
		return a, nil
	}
	if _, err := netip.ParseAddr(a.Host); err != nil && !hostName(a.Host) {
		return a, fmt.Errorf("%q is not an address", text)
	}
	return a, nil
}

// hostName reports whether text can be a host name. A name whose last label is a number is a mistyped
// IP address.
func hostName(text string) bool {
	labels := strings.Split(strings.TrimSuffix(text, "."), ".")
	for _, label := range labels {
		if label == "" || len(label) > 63 || label[0] == '-' {
			return false
		}
		for _, r := range label {
			if !isAlphanumeric(r) && r != '-' && r != '_' {
				return false
			}
		}
	}
	_, err := strconv.Atoi(labels[len(labels)-1])
	return err != nil && len(text) <= 253
}

// parseHostPort parses an IP address or a host name with an optional port: HOST, HOST:PORT, an IPv6
// address, or [ADDRESS]:PORT.
func parseHostPort(text string) (HostPort, error) {
	if a, err := netip.ParseAddr(text); err == nil {
		return HostPort{Host: a.String()}, nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = text, ""
	}
	if _, err := netip.ParseAddr(host); err != nil && !hostName(host) {
		return HostPort{}, fmt.Errorf("%q is not an address", text)
	}
	hp := HostPort{Host: host}
	if err != nil {
		return hp, nil
	}
	n, err := parseInteger(port, 1, maxPort)
	if err != nil {
		return HostPort{}, fmt.Errorf("the port of %q: %w", text, err)
	}
	hp.Port = int(n)
	return hp, nil
}

// hostPort is an address that the node advertises: HOST[:PORT].
type hostPort struct{ at *HostPort }

func (k hostPort) set(text string) error {
	if text == "" {
		*k.at = HostPort{}
		return nil
	}
	hp, err := parseHostPort(text)
	if err != nil {
		return err
	}
	if a, err := netip.ParseAddr(hp.Host); err == nil && a.IsUnspecified() {
		return errors.New("others cannot reach a node at an address that stands for all: give a specific one")
	}
	*k.at = hp
	return nil
}

func (k hostPort) text() string {
	if k.at.Port == 0 || k.at.Host == "" {
		return k.at.Host
	}
	return net.JoinHostPort(k.at.Host, strconv.Itoa(k.at.Port))
}
func (k hostPort) allowed() string {
	return "an IP address or a host name, with :PORT if it differs"
}
func (k hostPort) shapes() shape { return 0 }

// nodes is a list of HOST:PORT, separated by spaces or commas.
type nodes struct{ at *[]string }

const maxNodes = 100

func (k nodes) set(text string) error {
	parts := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ',' })
	if len(parts) > maxNodes {
		return fmt.Errorf("there are more than %d nodes", maxNodes)
	}
	var list []string
	for _, part := range parts {
		hp, err := parseHostPort(part)
		if err != nil {
			return err
		}
		if hp.Port == 0 {
			return fmt.Errorf("%q has no port", part)
		}
		node := net.JoinHostPort(hp.Host, strconv.Itoa(hp.Port))
		if slices.Contains(list, node) {
			return fmt.Errorf("%q is given twice", part)
		}
		list = append(list, node)
	}
	*k.at = list
	return nil
}
func (k nodes) text() string    { return strings.Join(*k.at, " ") }
func (k nodes) allowed() string { return "HOST:PORT of nodes, separated by spaces or commas" }
func (k nodes) shapes() shape   { return asArray }
