package seal

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSealCoversOnlyThisUsersPrograms(t *testing.T) {
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	server, hook, relative := Program{"server", "cmd:/opt/server {conf}"}, Program{"hook", "python3 hook.py"}, Program{"server", "cmd:./server"}
	if Covers("", server) {
		t.Error("a user without a key has made a run")
	}
	text := Of(server, hook, relative)
	for p, want := range map[Program]bool{
		server: true, hook: true, relative: true, {"server", server.Text + " -x"}: false, {"hook", server.Text}: false,
	} {
		if Covers(text, p) != want {
			t.Errorf("%v: want covered: %v", p, want)
		}
	}
	if info, err := os.Stat(filepath.Join(state, "slotdiff", "key")); err != nil || info.Mode() != 0o600 {
		t.Errorf("the key: %v, %v", info, err)
	}
	t.Chdir(t.TempDir())
	if !Covers(text, server) || Covers(text, hook) || Covers(text, relative) {
		t.Error("in another directory, exactly the program without a relative path must be covered")
	}
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	if Of(server) == "" || Covers(text, server) {
		t.Error("another user's seal counts, or this user gets none")
	}
}

func TestNoSealWithoutAStateDirectory(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "relative")
	t.Setenv("HOME", "")
	if p := (Program{"server", "cmd:server"}); Of(p) != "" || Covers("", p) {
		t.Error("there is a seal without a key")
	}
}
