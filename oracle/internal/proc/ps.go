//go:build !linux || portable

package proc

import (
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// ps runs ps with BSD options, which macOS and Linux share, and returns the processes that have not ended.
func ps(args ...string) (list []Status) {
	cmd := exec.Command("ps",
		append(args, "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "state=", "-o", "tty=", "-o", "lstart=", "-o", "command=")...)
	cmd.Env = append(os.Environ(), "LC_ALL=C", "TZ=UTC")
	out, _ := cmd.Output() // ps fails if it finds no process
	for line := range strings.Lines(string(out)) {
		const pid, parent, group, state, terminal, start, command = 0, 1, 2, 3, 4, 5, 10
		f := strings.Fields(line)
		if len(f) <= command || f[state][0] == 'Z' {
			continue
		}
		p := Status{State: f[state][0], Terminal: f[terminal][0] != '?'}
		if at, err := time.Parse(time.ANSIC, strings.Join(f[start:command], " ")); err == nil {
			p.Start = uint64(at.Unix())
		}
		if p.State == 'U' { // macOS
			p.State = 'D'
		}
		p.Text = strings.TrimSuffix(line, "\n") + " "
		p.PID, _ = strconv.Atoi(f[pid])
		p.Parent, _ = strconv.Atoi(f[parent])
		p.Group, _ = strconv.Atoi(f[group])
		if p.PID > 0 {
			list = append(list, p)
		}
	}
	return list
}

// Machine identifies where pids and start times are valid. The times of ps do not depend on the boot.
func Machine() (boot, namespace string) { return Unknown, "ps" }

// List returns the processes for which skip is false.
func List(_ int, skip func(pid int) bool) (list []Status) {
	for _, p := range ps("axeww") {
		if !skip(p.PID) {
			list = append(list, p)
		}
	}
	return list
}

// Get returns the status of a process; ok is false if it has ended.
func Get(pid int) (p Status, ok bool) {
	list := ps("ww", "-p", strconv.Itoa(pid))
	if len(list) != 1 {
		return p, false
	}
	return list[0], true
}

// HasEnv reports whether a process from List was started with the variable set to dir or to a path below it.
func (p Status) HasEnv(name, dir string) bool {
	entry := " " + name + "=" + dir
	return strings.Contains(p.Text, entry+" ") || strings.Contains(p.Text, entry+"/")
}

// CommandLine returns a text that contains the program and its arguments.
func (p Status) CommandLine() string { return p.Text }

// WorkDir returns "": ps does not know the working directory.
func (p Status) WorkDir() string { return "" }

// Listeners returns the TCP addresses that a process listens on.
func Listeners(pid int) (addrs []netip.AddrPort) {
	out, _ := exec.Command("lsof", "-nP", "-a", "-p", strconv.Itoa(pid), "-iTCP", "-sTCP:LISTEN", "-Fn").Output() // it fails if there is none
	for line := range strings.Lines(string(out)) {
		name, ok := strings.CutPrefix(strings.TrimSpace(line), "n")
		if addr, err := netip.ParseAddrPort(strings.Replace(name, "*", "0.0.0.0", 1)); ok && err == nil {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

// Born returns zero, because a call of ps would cost more than it saves.
func Born(int) uint64 { return 0 }
