package main

import (
	"cmp"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// report is the content of the JSON file: the whole run.
type report struct {
	Started   time.Time         `json:"started"`
	Finished  time.Time         `json:"finished"`
	Arguments []string          `json:"arguments"`
	Settings  map[string]string `json:"settings"`
	Machine   machine           `json:"machine"`
	Rows      []*row            `json:"rows"`
	Means     []*mean           `json:"means,omitempty"`
	Discarded []discarded       `json:"discarded,omitempty"`
}

// discarded is a run that was not counted.
type discarded struct {
	What    string `json:"what"`
	Subject string `json:"subject"`
	Why     string `json:"why"`
}

// write replaces the file atomically.
func (r report) write(path string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", append(text, '\n'), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// machine describes the machine on which the measurements ran, and the servers.
type machine struct {
	CPU        string   `json:"cpu"`
	Cores      int      `json:"cores"`
	Memory     int64    `json:"memory_bytes"`
	Kernel     string   `json:"kernel"`
	Hypervisor string   `json:"hypervisor"`
	Load       string   `json:"load_at_start"`
	Rldb       string   `json:"rldb"`
	Peers      []string `json:"peers"`
}

func (m machine) String() string {
	return fmt.Sprintf("**Machine:** %s, %d cores, %.1f GB, Linux %s, hypervisor: %s. rldb at commit %s, engine memory"+
		" unless a table names another; %s.", m.CPU, m.Cores, float64(m.Memory)/(1<<30), m.Kernel, m.Hypervisor, m.Rldb,
		strings.Join(m.Peers, ", "))
}

func machineFacts(ctx context.Context, rldb string) machine {
	cpu := readAll("/proc/cpuinfo")
	m := machine{
		CPU: cmp.Or(field(cpu, "model name"), unknown), Cores: runtime.NumCPU(),
		Memory: kilobytes(readAll("/proc/meminfo"), "MemTotal"),
		Kernel: strings.TrimSpace(readAll("/proc/sys/kernel/osrelease")), Load: strings.TrimSpace(readAll("/proc/loadavg")),
		Rldb: commitOf(rldb),
	}
	detected, _ := output(ctx, ".", "systemd-detect-virt", "--vm") // fails if there is none, or no such program
	m.Hypervisor = hypervisor(readAll("/sys/class/dmi/id/sys_vendor")+readAll("/sys/class/dmi/id/product_name"), detected, cpu)
	for _, name := range redisNames() {
		text, _ := output(ctx, ".", name, "--version") // Redis server v=7.0.15 sha=...
		_, version, _ := strings.Cut(text, "v=")
		version, _, _ = strings.Cut(version, " ")
		m.Peers = append(m.Peers, name+" "+cmp.Or(version, unknown))
	}
	return m
}

const unknown = "unknown"

// hypervisor tells what is known of the hypervisor: the machine's maker and product, what
// systemd-detect-virt says, or only whether there is one.
func hypervisor(dmi, detected, cpuinfo string) string {
	flags := strings.Fields(field(cpuinfo, "flags"))
	if len(flags) > 0 && !slices.Contains(flags, "hypervisor") {
		return "none"
	}
	var known []string
	if dmi != "" {
		known = append(known, strings.Join(strings.Fields(dmi), " "))
	}
	if detected != "" {
		known = append(known, detected+" according to systemd-detect-virt")
	}
	return cmp.Or(strings.Join(known, ", "), unknown)
}

// commitOf returns the commit from which a binary was built.
func commitOf(path string) string {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return unknown
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	commit := fmt.Sprintf("%.12s", cmp.Or(settings["vcs.revision"], unknown))
	if settings["vcs.modified"] == "true" {
		commit += " with changes"
	}
	return commit + ", " + info.GoVersion
}

func readAll(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return ""
	}
	return string(data)
}

// output runs a command and returns its output.
func output(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}
