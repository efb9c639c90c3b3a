//go:build slow

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// An installed slotdiff has a node of its own. In a checkout whose code does not compile, it must not test its built-in node instead.
func TestCheckoutThatDoesNotCompile(t *testing.T) {
	t.Parallel()
	w, installed := plainWorkspace(t, "GOWORK=off"), t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	setuptest.WriteProgram(t, filepath.Join(installed, "slotdiff"), setuptest.Read(t, self))
	setuptest.Write(t, filepath.Join(w.dir, "go.mod"), "module github.com/slotdiff/slotdiff\n")
	for _, program := range []string{"slotnode", "slotdiff"} {
		setuptest.Write(t, filepath.Join(w.dir, "cmd", program, "typo.go"), "package main\n\nvar unused int = \"typo\"\n\nfunc main() {}\n")
	}
	for _, command := range []string{"run cluster/keyslot --oracle recorded", "doctor", "fuzz schedule --execs 1", "fuzz leaks --execs 1"} {
		code, out := w.run(t, "sh", "cd cmd && "+filepath.Join(installed, "slotdiff")+" "+command)
		if code != 3 || !strings.Contains(out, "typo.go:3") {
			t.Errorf("%s: exit code %d\n%s", command, code, out)
		}
	}
}

// A failure of the checkout's node names a function: the changed one while the change is not committed, and then the one that mirrors the case's source.
func TestFailureOfTheCheckoutsNodeSaysWhereToLook(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	w := plainWorkspace(t, "GOWORK=off")
	for _, dir := range []string{"cases", "cmd/slotnode", "fixtures", "internal", "node", "slot", "wire"} {
		if err := os.CopyFS(filepath.Join(w.dir, "checkout", dir), os.DirFS(filepath.Join("../..", dir))); err != nil {
			t.Fatal(err)
		}
	}
	for _, file := range []string{"go.mod", "go.sum"} {
		setuptest.Write(t, filepath.Join(w.dir, "checkout", file), setuptest.Read(t, filepath.Join("../..", file)))
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	setuptest.WriteProgram(t, filepath.Join(w.dir, "slotdiff"), setuptest.Read(t, self))
	const (
		commit = "git add . && git -c user.name=t -c user.email=t@localhost commit -qm change\n"
		run    = "../slotdiff run redirect/shard_channels_when_down cluster/keyslot cluster/unknown_subcommand --oracle recorded --out ../out"
	)
	for _, step := range []struct{ script, want string }{
		{
			"git init -q\n" + commit + `sed -i.old 's/Hash slot not served/Hash slot is not served/' node/cluster/route.go`,
			`look in node/cluster/route.go:\d+ Route.AppendError\n`,
		},
		{commit, `look in node/\S+\.go:\d+ \S+\n( +node/.*\n)* +Redis's cluster.c getNodeByQuery\n`},
	} {
		if code, out := w.run(t, "sh", "cd checkout\n"+step.script+"\n"+run); code != 1 || !regexp.MustCompile(step.want).MatchString(out) {
			t.Errorf("exit code %d, want 1 and %s:\n%s", code, step.want, out)
		}
	}
}
