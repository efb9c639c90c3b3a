//go:build slow

package migrationtest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// On a full disk both servers refuse writes, go on when there is room, and lose nothing that they had accepted. With appendfsync always
// they end before they accept what they cannot keep.
func TestFullDisk(t *testing.T) {
	for name, driver := range map[string]func(testing.TB) oracle.Driver{"Ours": oracletest.Bundled, "Redis": oracletest.Redis} {
		for _, sync := range []string{"save", "everysec", "always"} {
			t.Run(name+"/"+sync, func(t *testing.T) {
				if !setuptest.InOwnProcess(t, mountNamespace()) {
					return
				}
				dir := mountSmallDisk(t)
				if sync == "save" {
					saveOnFullDisk(t, dir, start(t, driver(t), "node", [2]string{"save", "3600 1"}))
				} else {
					appendOnFullDisk(t, dir, sync, start(t, driver(t), "node", [2]string{"appendonly", "yes"}, [2]string{"appendfsync", sync}))
				}
			})
		}
	}
}

// appendOnFullDisk writes until the append-only file cannot grow, and checks that a restart finds every accepted write.
func appendOnFullDisk(t *testing.T, dir, sync string, s *server) {
	s.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	s.until("CLUSTER INFO", "cluster_state:ok")
	ballast := fill(t, dir, 1<<20)
	accepted, refusal := 0, ""
	for value := strings.Repeat("x", 50_000); refusal == "" && accepted < 1000; {
		v, err := s.c.Do("RPUSH", "list", value)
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
			if v, err := s.c.Do("PING"); err != nil || !v.IsError() {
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
		if v, err := s.c.Do(strings.Fields(words)...); err != nil || !strings.HasPrefix(string(v.Str), want) {
			t.Errorf("%s: %s %v, want %s", words, v.Str, err, want)
		}
	}
	if v, err := s.c.Do("CLUSTER", "BUMPEPOCH"); err == nil {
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

// mountNamespace returns the attributes of a process that may mount.
func mountNamespace() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
	return attr
}

// mountSmallDisk mounts a small file system, on which the drivers then keep the files of their nodes.
func mountSmallDisk(t *testing.T) string {
	t.Setenv("GOTMPDIR", t.TempDir()) // the build of the bundled node would not fit
	dir := t.TempDir()
	err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
	if err == nil {
		err = syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=8m")
	}
	if err != nil {
		t.Skipf("cannot mount a file system: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	t.Setenv("TMPDIR", dir)
	return dir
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
