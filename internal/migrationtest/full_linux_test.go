package migrationtest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// ownDisk names a small file system of its own for the process that runs TestFullDisk.
const ownDisk = "MIGRATIONTEST_OWN_DISK"

// On a full disk both servers refuse writes, go on when there is room, and lose nothing that they had accepted. With appendfsync always
// they end before they accept what they cannot keep.
func TestFullDisk(t *testing.T) {
	dir := os.Getenv(ownDisk)
	if dir == "" {
		inOwnNamespace(t)
		return
	}
	err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
	if err == nil {
		err = syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=150m")
	}
	if err != nil {
		t.Skipf("no file system of its own can be mounted: %v", err)
	}
	t.Setenv("TMPDIR", dir)
	for name, driver := range map[string]func(testing.TB) oracle.Driver{"Ours": oracletest.Bundled, "Redis": oracletest.Redis} {
		t.Run(name+"/save", func(t *testing.T) { saveOnFullDisk(t, dir, start(t, driver(t), "node", [2]string{"save", "3600 1"})) })
		for _, sync := range []string{"everysec", "always"} {
			t.Run(name+"/"+sync, func(t *testing.T) {
				s := start(t, driver(t), "node", [2]string{"appendonly", "yes"}, [2]string{"appendfsync", sync})
				s.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
				s.until("CLUSTER INFO", "cluster_state:ok")
				ballast := fill(t, dir, 1<<20)
				accepted, refusal := 0, ""
				for value := strings.Repeat("x", 50_000); refusal == "" && accepted < 1000; {
					v, err := s.c.do("RPUSH", "list", value)
					switch {
					case err != nil:
						refusal = "the end"
					case v.IsError():
						refusal = string(v.Str)
					default:
						accepted++
					}
				}
				want := "MISCONF Errors writing to the AOF file: No space left on device"
				if sync == "always" {
					want = "the end"
				}
				if refusal != want || accepted < 10 {
					t.Errorf("after %d writes: %s, want %s", accepted, refusal, want)
				}
				if err := os.Remove(ballast); err != nil {
					t.Fatal(err)
				}
				if sync == "everysec" {
					for end := time.Now().Add(waitLimit); ; time.Sleep(5 * time.Millisecond) { // polls
						if v, err := s.c.do("PING"); err != nil || !v.IsError() {
							break
						} else if time.Now().After(end) {
							t.Fatalf("with room again: %s", v.Str)
						}
					}
					s.ask("SET", "later", "v")
				}
				if err := s.Restart(t.Context()); err != nil {
					t.Fatal(err)
				}
				s.connect()
				s.until("CLUSTER INFO", "cluster_state:ok")
				if got := s.ask("LLEN", "list").Int; got != int64(accepted) {
					t.Errorf("%d elements after the restart, want %d", got, accepted)
				}
			})
		}
	}
}

// saveOnFullDisk checks that files which cannot be replaced stay as they are, and checks the errors that clients get.
func saveOnFullDisk(t *testing.T, dir string, s *server) {
	s.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	s.until("CLUSTER INFO", "cluster_state:ok")
	s.ask("SET", "kept", "v")
	s.ask("SAVE")
	s.ask("SET", "large", strings.Repeat("0123456789", 10)+strings.Repeat("x", 1000))
	ballast := fill(t, dir, 0)
	s.ask("BGSAVE")
	s.until("INFO persistence", "rdb_last_bgsave_status:err", "rdb_bgsave_in_progress:0")
	for words, want := range map[string]string{
		"SET a 1": "MISCONF Redis is configured to save RDB snapshots", "CLUSTER SAVECONFIG": "ERR error saving the cluster node config: No space left on device",
	} {
		if v, err := s.c.do(strings.Fields(words)...); err != nil || !strings.HasPrefix(string(v.Str), want) {
			t.Errorf("%s: %s %v, want %s", words, v.Str, err, want)
		}
	}
	if v, err := s.c.do("CLUSTER", "BUMPEPOCH"); err == nil {
		t.Errorf("an epoch that is not on disk was announced: %s", v.Str)
	}
	<-s.Done()
	if err := errors.Join(os.Remove(ballast), s.Restart(t.Context())); err != nil {
		t.Fatal(err)
	}
	s.connect()
	s.until("CLUSTER INFO", "cluster_state:ok", "cluster_my_epoch:0")
	if got := s.text("GET", "kept"); got != "v" || s.ask("DBSIZE").Int != 1 {
		t.Errorf("%q after the restart, and %d keys", got, s.ask("DBSIZE").Int)
	}
	s.ask("SET", "large", "v")
	s.ask("SAVE")
}

// inOwnNamespace runs the test again where it may mount.
func inOwnNamespace(t *testing.T) {
	cmd := exec.Command(os.Args[0], "-test.run=^TestFullDisk$", "-test.v")
	cmd.Env = append(os.Environ(), ownDisk+"="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) || strings.Contains(string(out), "--- SKIP") {
		t.Skipf("%v\n%s", err, out)
	}
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// fill writes a file that leaves only so much room on a disk.
func fill(t *testing.T, dir string, room uint64) string {
	t.Helper()
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "ballast")
	if err := os.WriteFile(path, make([]byte, fs.Bavail*uint64(fs.Bsize)-room), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
