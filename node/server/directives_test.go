//go:build slow

package server

import (
	"fmt"
	"io"
	"log/syslog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
)

// An AOF without an RDB preamble consists of commands and timestamps. Superseded files are kept if configured.
func TestAOFFormat(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	args := []string{"--appendonly", "yes", "--save", "", "--aof-use-rdb-preamble", "no", "--aof-timestamp-enabled", "yes"}
	n := start(t, dir, append(args, "--aof-disable-auto-gc", "yes")...)
	own(t, n)
	n.do("RPUSH", "list", "1", "2")
	n.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 1 end)")
	n.do("BGREWRITEAOF")
	read := func(name string) string {
		b, _ := os.ReadFile(filepath.Join(dir, "appendonlydir", name))
		return string(b)
	}
	const manifest = "appendonly.aof.manifest"
	eventually(t, "the log is written anew", func() bool { return strings.Contains(read(manifest), "appendonly.aof.2.base.aof seq 2 type b") })
	if got := read("appendonly.aof.2.base.aof"); !strings.HasPrefix(got, "#TS:") || !strings.Contains(got, "\r\nRPUSH\r\n$4\r\nlist\r\n") || !strings.Contains(got, "FUNCTION") {
		t.Errorf("the base is %q", got)
	}
	if got := read("appendonly.aof.1.incr.aof"); !strings.HasPrefix(got, "#TS:") || strings.Count(got, "#TS:") > 3 {
		t.Errorf("the old increment is %q", got)
	}
	if got := read(manifest); strings.Count(got, "type h") != 2 {
		t.Errorf("the manifest is\n%s", got)
	}
	if got := n.do("CONFIG", "SET", "aof-disable-auto-gc", "no"); got != "+OK\r\n" || strings.Contains(read(manifest), "type h") || read("appendonly.aof.1.incr.aof") != "" {
		t.Errorf("%q leaves\n%s", got, read(manifest))
	}
	n.stop()
	n = start(t, dir, args...)
	eventually(t, "the list is there", func() bool { return n.do("LRANGE", "list", "0", "-1") == "*2\r\n$1\r\n1\r\n$1\r\n2\r\n" })
}

// A replica keeps the RDB file from its master as its own, unless the directives say otherwise.
func TestReplicaKeepsSyncFile(t *testing.T) {
	t.Parallel()
	a := start(t, t.TempDir())
	own(t, a)
	for i := range 100 {
		a.do("SET", fmt.Sprint("key", i), strings.Repeat("x", 1<<17)) // more than the loader's pipe holds
	}
	for args, want := range map[string]bool{
		"--repl-diskless-load disabled":                            true,
		"--repl-diskless-load disabled --rdb-del-sync-files yes":   false,
		"--repl-diskless-load swapdb":                              false,
		"--repl-diskless-load on-empty-db --repl-rdb-channel no":   false,
		"--repl-diskless-load disabled --repl-disable-tcp-nodelay": true,
	} {
		t.Run(args, func(t *testing.T) {
			words := strings.Fields(args)
			if len(words)%2 == 1 {
				words = append(words, "yes")
			}
			b := follows(t, a.port, append(words, "--save", "")...)
			eventually(t, "it has all keys", func() bool { return b.do("DBSIZE") == ":100\r\n" })
			files, _ := filepath.Glob(filepath.Join(b.dir, "*.rdb"))
			if got := len(files) == 1 && filepath.Base(files[0]) == "dump.rdb"; got != want || !want && len(files) > 0 {
				t.Errorf("it has the files %v", files)
			}
		})
	}
}

// A master frees its backlog if no replica returns within repl-backlog-ttl.
func TestBacklogTTL(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--repl-backlog-ttl", "1")
	own(t, n)
	c, _ := replicate(t, n)
	n.expect("INFO replication", "repl_backlog_active:1")
	id := n.do("INFO", "replication")
	c.Close()
	n.await("INFO replication", "repl_backlog_active:0")
	if _, old, _ := strings.Cut(id, "master_replid:"); strings.Contains(n.do("INFO", "replication"), old[:40]) {
		t.Error("the stream goes on under its old id")
	}
}

func TestDefaultProtocol(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--client-default-resp", "3", "--key-memory-histograms", "yes")
	own(t, n)
	n.equal("GET k", "_\r\n")
	n.do("RPUSH", "list", "1")
	n.expect("INFO keysizes", "db0_distrib_lists_sizes:")
}

// The watchdog logs the stack of a blocked event loop.
func TestWatchdog(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	n.equal("CONFIG SET watchdog-period 1", "+OK\r\n")
	if got := n.do("CONFIG", "GET", "watchdog-period"); !strings.Contains(got, "\r\n200\r\n") { // two turns at 10 hz
		t.Errorf("%q", got)
	}
	// It fires once in an iteration of the loop, and on a busy machine that can be before the command begins.
	eventually(t, "the watchdog logs the stack of DEBUG SLEEP", func() bool {
		n.do("DEBUG", "SLEEP", "0.5")
		got := n.log.String()
		return strings.Contains(got, "--- WATCHDOG TIMER EXPIRED ---\n") && strings.Contains(got, "(*host).Sleep")
	})
}

// A failed command in the AOF is counted or rejected.
func TestPropagationErrors(t *testing.T) {
	t.Parallel()
	dir := dirWithAOF(t, "", "RPUSH list 1", "INCR list")
	n := start(t, dir, "--appendonly", "yes")
	n.expect("INFO stats", "unexpected_error_replies:1\r\n")
	n.stop()
	expectNoStart(t, dir, "--appendonly yes --propagation-error-behavior panic",
		"This server panicked sending an error to its AOF-loading-client after processing the command 'incr'")
}

func TestParseCPUs(t *testing.T) {
	for list, want := range map[string][]int{
		"0": {0}, "0,2-3": {0, 2, 3}, "0-6:2": {0, 2, 4, 6}, "1,10-11": {1, 10, 11},
		"": nil, "x": nil, "3-1": nil, "0-4:0": nil, "1,": nil, "2:2": nil, "99999": nil,
	} {
		if got := parseCPUs(list); !slices.Equal(got, want) {
			t.Errorf("%q: %v, want %v", list, got, want)
		}
	}
}

// The process sets its title and CPU affinity, and keeps its environment.
func TestProcess(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "redis.conf", "# mine\n")
	exe, conf, port := buildNode(t, dir), filepath.Join(dir, "redis.conf"), itoa(freePort(t))
	cmd := exec.Command(exe, conf, "--port", port, "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--dir", dir, "--logfile", "log",
		"--server-cpulist", "0", "--proc-title-template", "{title} {{{port} {server-mode}")
	cmd.Env = append(os.Environ(), "UPSTART_JOB=none")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Signal(syscall.SIGTERM)
	awaitReady(t, filepath.Join(dir, "log"))
	proc := fmt.Sprintf("/proc/%d/", cmd.Process.Pid)
	if title, err := os.ReadFile(proc + "cmdline"); err == nil && strings.TrimRight(string(title), "\x00") != exe+" {"+port+" [cluster]" {
		t.Errorf("the title is %q", title)
	}
	c, r := dial(t, "tcp", "127.0.0.1:"+port)
	io.WriteString(c, "CONFIG REWRITE\r\n")
	expectReply(t, r, "+OK\r\n")
	if text := readFile(t, conf); !strings.Contains(text, "\nport "+port+"\n") {
		t.Errorf("CONFIG REWRITE wrote\n%s", text)
	}
	if status, err := os.ReadFile(proc + "status"); err == nil && !strings.Contains(string(status), "Cpus_allowed_list:\t0\n") {
		t.Errorf("%s", status)
	}
}

// Syslog gets every line, with the configured ident and facility.
func TestSyslog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l, err := net.ListenPacket("unixgram", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	cfg := config.New()
	if err := cfg.Load("syslog-enabled yes\nsyslog-ident me\nsyslog-facility local3", nil); err != nil {
		t.Fatal(err)
	}
	own := &syncBuffer{}
	log, err := newLogger("", own, cluster.LevelNotice)
	if err != nil {
		t.Fatal(err)
	}
	log.enableSyslog(cfg, func(as syslog.Priority, ident string) (*syslog.Writer, error) {
		return syslog.Dial("unixgram", filepath.Join(dir, "s"), as, ident)
	})
	log.warning("hello %d", 1)
	b := make([]byte, 1000)
	l.SetReadDeadline(time.Now().Add(10 * time.Second))
	size, _, err := l.ReadFrom(b)
	got := string(b[:size])
	if want := "<" + strconv.Itoa(int(syslog.LOG_LOCAL3|syslog.LOG_WARNING)) + ">"; err != nil || !strings.HasPrefix(got, want) ||
		!strings.HasSuffix(got, fmt.Sprintf(" me[%d]: hello 1\n", os.Getpid())) || !strings.HasSuffix(own.String(), "# hello 1\n") {
		t.Errorf("%q %v, want %s; the own log has %q", got, err, want, own)
	}
}

// After the log is renamed, the next lines go to a new file.
func TestLogIsRenamed(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "log")
	log, err := newLogger(path, nil, cluster.LevelNotice)
	if err != nil {
		t.Fatal(err)
	}
	log.notice("one")
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	log.notice("two")
	if err := log.close(); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{path + ".1": "one\n", path: "two\n"} {
		if text, err := os.ReadFile(name); err != nil || !strings.HasSuffix(string(text), " * "+want) || strings.Count(string(text), "\n") != 1 {
			t.Errorf("%s: %q %v", name, text, err)
		}
	}
}

// include accepts a pattern that matches nothing, but a plain file name must exist.
func TestInclude(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"a.conf": "port 1", "b.conf": "\ufefftimeout 2\r\n", "c.txt": "nonsense"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := config.New()
	if err := c.Load("include "+dir+"/*.conf\ninclude "+dir+"/none/*", include); err != nil || c.Text("port") != "1" || c.Text("timeout") != "2" {
		t.Errorf("port %s, timeout %s, %v", c.Text("port"), c.Text("timeout"), err)
	}
	err := config.New().Load("port 1\ninclude "+dir+"/none", include)
	if err == nil || !strings.Contains(err.Error(), "line 2") || !strings.Contains(err.Error(), "none': no such file") {
		t.Errorf("a file that is not there: %v", err)
	}
}
