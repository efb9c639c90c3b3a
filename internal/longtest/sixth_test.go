//go:build slow

package longtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// repository is a git repository that has the script .ci/sixth.
type repository struct {
	t   *testing.T
	dir string
}

func newRepository(t *testing.T) repository {
	t.Helper()
	r := repository{t, t.TempDir()}
	setuptest.Write(t, filepath.Join(r.dir, ".ci", "sixth"), setuptest.Read(t, "../../.ci/sixth"))
	r.run("chmod +x .ci/sixth; git init -q")
	r.commit()
	return r
}

// run returns what a line of the shell prints.
func (r repository) run(line string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "sh", "-ec", line)
	cmd.Dir = r.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "PWD=" + r.dir, "GIT_CONFIG_SYSTEM=" + os.DevNull}
	out, err := cmd.Output()
	if err != nil {
		r.t.Fatalf("%s: %v", line, err)
	}
	return strings.TrimSpace(string(out))
}

func (r repository) commit(files ...string) {
	r.t.Helper()
	for _, file := range files {
		setuptest.Write(r.t, filepath.Join(r.dir, file), file)
	}
	r.run("git add -A; git -c user.name=t -c user.email=t@localhost commit -q --allow-empty -m change")
}

func TestSixCommitsTakeEverySixth(t *testing.T) {
	r := newRepository(t)
	var taken []string
	for range sixths {
		taken = append(taken, r.run(".ci/sixth"))
		r.commit()
	}
	slices.Sort(taken)
	if got := strings.Join(taken, " "); got != "1 2 3 4 5 6" {
		t.Errorf("the sixths are %s", got)
	}
	if got := r.run(sixthVariable + "=all .ci/sixth"); got != "all" {
		t.Errorf("the variable asks for all, but the script for %s", got)
	}
}

func TestShallowCloneTakesTheSixthOfItsHash(t *testing.T) {
	r := newRepository(t)
	r.commit("a_test.go")
	r.run(`git clone -q --depth 1 "file://$PWD" clone`)
	hash, err := strconv.ParseUint(r.run("git rev-parse HEAD")[:8], 16, 64)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := r.run("clone/.ci/sixth"), fmt.Sprint(hash%sixths+1); got != want {
		t.Errorf("the sixth is %s, want %s", got, want)
	}
	if got := r.run("clone/.ci/sixth changed"); got != "" {
		t.Errorf("without a parent, the changed files are %q", got)
	}
}

func TestChangedFiles(t *testing.T) {
	r := newRepository(t)
	r.commit("earlier_test.go")
	r.commit("a/code.go", "a/code_test.go", "b/two words.txtar")
	want := r.dir + "/a/code_test.go\n" + r.dir + "/b/two words.txtar"
	if got := r.run(".ci/sixth changed"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	var sweep []string
	for i := range 31 {
		sweep = append(sweep, fmt.Sprint(i, "_test.go"))
	}
	r.commit(sweep...)
	if got := r.run(".ci/sixth changed 2>&1"); !strings.HasSuffix(got, "wait for their sixths") {
		t.Errorf("after a sweep: %q", got)
	}
}
