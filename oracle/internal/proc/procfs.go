//go:build linux && !portable

package proc

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// Machine identifies the boot and the pid namespace in which pids and start times are valid.
func Machine() (boot, namespace string) {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ = os.Readlink("/proc/self/ns/pid")
	return cmp.Or(strings.TrimSpace(string(id)), Unknown), cmp.Or(namespace, Unknown)
}

// List returns the processes for which skip is false. It may leave out those that are older than the process since.
func List(since int, skip func(pid int) bool) (list []Status) {
	dir, err := resources.Noted(os.Open("/proc"))
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(0) // what was read is still of use
	if lastPID() < since {
		since = 0 // the pids have wrapped around
	}
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && pid >= since && !skip(pid) {
			if p, ok := Get(pid); ok {
				list = append(list, p)
			}
		}
	}
	return list
}

// lastPID returns the pid of the newest process, or zero if it is unknown.
func lastPID() int {
	text, _ := os.ReadFile("/proc/loadavg")
	pid, _ := strconv.Atoi(string(bytes.TrimSpace(text[bytes.LastIndexByte(text, ' ')+1:])))
	return pid
}

// These are the indexes in the result of stat: those of proc(5), less 3.
const state, parent, group, terminal, threads, start, memory, code = 0, 1, 2, 4, 17, 19, 20, 23

// stat returns the fields of /proc/PID/stat after the program's name, which is in parentheses and may hold anything.
func stat(pid int) []string {
	text, _ := resources.Noted(os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)))
	return strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
}

// Get returns the status of a process; ok is false if it has ended.
func Get(pid int) (p Status, ok bool) {
	f := stat(pid)
	// A zombie's other threads may still hold its sockets.
	if len(f) <= start || (f[state] == "Z" || f[state] == "X") && (f[threads] == "1" || f[threads] == "0") {
		return p, false
	}
	p = Status{PID: pid, State: f[state][0], Terminal: f[terminal] != "0"}
	p.Start, _ = strconv.ParseUint(f[start], 10, 64)
	p.Parent, _ = strconv.Atoi(f[parent])
	p.Group, _ = strconv.Atoi(f[group])
	return p, true
}

// Born returns a [Status].Start below which every process is older than one, or zero.
func Born(pid int) uint64 {
	p, _ := Get(pid) // it is zero for one that has ended
	return p.Start
}

// HasEnv reports whether the process was started with the variable set to dir or to a path below it.
func (p Status) HasEnv(name, dir string) bool {
	env, entry := "\x00"+environment(p.PID), "\x00"+name+"="+dir
	return strings.Contains(env, entry+"\x00") || strings.Contains(env, entry+"/")
}

// execTimeout is how long the kernel may take to load a program.
const execTimeout = 2 * time.Second

// environment returns the variables of a process, or "" for another user's. The kernel shows none while it loads a program, and a parent
// that has started a daemon may be gone by then, so it waits for that.
func environment(pid int) string {
	path := fmt.Sprintf("/proc/%d/environ", pid)
	if text, err := os.ReadFile(path); err != nil || len(text) > 0 {
		return string(text)
	}
	for deadline := clock.In(execTimeout); loading(pid) && !deadline.Passed(); {
		time.Sleep(time.Millisecond)
	}
	text, _ := os.ReadFile(path)
	return string(text)
}

// loading reports whether a process is in execve: it has memory, but no code yet.
func loading(pid int) bool {
	f := stat(pid)
	return len(f) > code && (f[state] == "R" || f[state] == "D") && f[memory] != "0" && f[code] == "0"
}

// CommandLine returns the program and its arguments.
func (p Status) CommandLine() string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.PID))
	return strings.ReplaceAll(string(text), "\x00", " ")
}

// WorkDir returns the working directory, or "" if it is unknown.
func (p Status) WorkDir() string {
	dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.PID))
	return dir
}

// Listeners returns the TCP addresses that a process listens on.
func Listeners(pid int) (addrs []netip.AddrPort) {
	base := fmt.Sprintf("/proc/%d/", pid)
	fds, _ := os.ReadDir(base + "fd")
	sockets := map[string]bool{}
	for _, fd := range fds {
		if link, _ := os.Readlink(base + "fd/" + fd.Name()); strings.HasPrefix(link, "socket:") {
			sockets[link] = true
		}
	}
	if len(sockets) == 0 {
		return nil
	}
	return listeners(base, func(inode string) bool { return sockets["socket:["+inode+"]"] })
}

// AllListeners returns the TCP addresses that any process of this network namespace listens on.
func AllListeners() []netip.AddrPort {
	return listeners("/proc/self/", func(string) bool { return true })
}

// listeners returns the addresses of the wanted sockets among those that listen in the network namespace of a process. base is its folder in /proc.
func listeners(base string, wanted func(inode string) bool) (addrs []netip.AddrPort) {
	const local, state, inode, listening = 1, 3, 9, "0A"
	for _, table := range []string{"net/tcp", "net/tcp6"} {
		file, err := os.Open(base + table)
		if err != nil {
			continue // the process has ended, or the kernel has no IPv6
		}
		lines := bufio.NewScanner(file)
		lines.Scan() // the heading
		for lines.Scan() {
			f := strings.Fields(lines.Text())
			if len(f) <= inode || f[state] != listening {
				break // the listeners come first, and thousands of connections may follow
			}
			if wanted(f[inode]) {
				addrs = append(addrs, parseSocket(f[local]))
			}
		}
		file.Close()
	}
	return addrs
}

// parseSocket reads "0100007F:1F90": an address as 32-bit words in the machine's byte order, and a port.
func parseSocket(text string) netip.AddrPort {
	host, portText, _ := strings.Cut(text, ":")
	var raw []byte
	for ; len(host) >= 8; host = host[8:] {
		word, _ := strconv.ParseUint(host[:8], 16, 32)
		raw = binary.NativeEndian.AppendUint32(raw, uint32(word))
	}
	addr, _ := netip.AddrFromSlice(raw)
	port, _ := strconv.ParseUint(portText, 16, 16)
	return netip.AddrPortFrom(addr.Unmap(), uint16(port))
}
