package gcov

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/contract"
)

// toy stands in for Redis. It forks, and exits or is killed as its argument says.
const toy = `#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
void never(void) { sleep(1); }
void child(void) { _exit(0); }
int main(int argc, char **argv) {
    if (argc > 2)
        never();
    if (fork() == 0) child();
    wait(0);
    if (argv[1][0] == 'k')
        raise(SIGKILL);
    return 0;
}
`

const toyMakefile = `REDIS_SERVER_NAME = redis-server
redis-server: toy.o
	gcc $(FINAL_LDFLAGS) -o $@ $^
%.o: %.c
	gcc $(FINAL_CFLAGS) -c $<
`

// Processes that exit, are killed or were forked each count exactly once, however often the counters are read.
func TestCountersSurviveKill(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	dir := t.TempDir()
	build := filepath.Join(dir, "build")
	err := errors.Join(os.CopyFS(dir, buildFiles),
		os.WriteFile(filepath.Join(build, "toy.c"), []byte(toy), 0o644),
		os.WriteFile(filepath.Join(build, "Makefile"), []byte(toyMakefile), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("make", "-C", build, "-f", "Makefile", "-f", "gcov.mk", "MEASURED=toy.o").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	d := Dir(filepath.Join(dir, "measured"))
	if err := d.Install(build); err != nil {
		t.Fatal(err)
	}
	if d.Check() == nil {
		t.Error("a new directory has counters")
	}
	for i, how := range []string{"kill", "exit", "kill"} {
		if err := exec.Command(d.Server(), how).Run(); (err != nil) != (how == "kill") {
			t.Fatalf("%s: %v", how, err)
		}
		files, err := d.read(t.Context(), []string{"toy.gcda"})
		if err != nil {
			t.Fatal(err)
		}
		for _, fn := range files[0].Functions {
			if want := map[string]int{"main": i + 1, "child": i + 1}[fn.Name]; fn.Calls != int64(want) {
				t.Errorf("after %d runs %s has %d calls", i+1, fn.Name, fn.Calls)
			}
		}
		want := map[bool]string{true: "lines 8,13; branches in 7,11", false: "lines 8; branches in 7"}[i == 0]
		if got := files[0].functions()[2].gaps(); got != "toy.c main: "+want+"\n" {
			t.Errorf("after %d runs: %s", i+1, got)
		}
	}
}

// fakeFiles has every function of the anchors and the module API, with one line that took one of two branches. The idle one never ran.
func fakeFiles(t *testing.T, idle string) []sourceFile {
	t.Helper()
	names := slices.Clone(moduleAPI)
	for _, functions := range anchorFunctions {
		names = append(names, functions...)
	}
	var functions, lines []string
	for _, name := range names {
		n := map[bool]string{true: "0", false: "3"}[name == idle]
		functions = append(functions, `{"name":"`+name+`","execution_count":`+n+`}`)
		lines = append(lines, `{"function_name":"`+name+`","line_number":1,"count":`+n+`,"branches":[{"count":`+n+`},{"count":0}]}`)
	}
	out := `{"files":[{"file":"cluster.c","functions":[` + strings.Join(functions, ",") + `],"lines":[` + strings.Join(lines, ",") + `]}]}`
	for _, name := range measuredFiles[1:] {
		out += "\n" + `{"files":[{"file":"` + name + `"}]}`
	}
	files, err := parse([]byte(out))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestReport(t *testing.T) {
	files := fakeFiles(t, "clusterPromoteSelfToMaster")
	r, err := newReport(files)
	if err != nil {
		t.Fatal(err)
	}
	n := len(files[0].Functions) - len(moduleAPI)
	if r.Total.Lines != (contract.Share{Covered: n - 1, Of: n}) || r.Total.Branches != (contract.Share{Covered: n - 1, Of: 2 * n}) {
		t.Errorf("total of %d functions: %+v", n, r.Total)
	}
	if r.ModuleAPI.Functions.Of != len(moduleAPI) || len(r.Anchors) != len(contract.Anchors())-1 {
		t.Errorf("%d anchors, module API %+v", len(r.Anchors), r.ModuleAPI)
	}
	if got := r.IdleAnchorFunctions(); !slices.Equal(got, []string{"A25 clusterPromoteSelfToMaster"}) {
		t.Errorf("idle: %v", got)
	}
	var text strings.Builder
	if err := r.WriteText(&text, false); err != nil {
		t.Fatal(err)
	}
	const want = "A25 1/2 50.0 % 1/4 25.0 % 1/2 50.0 % clusterPromoteSelfToMaster never ran"
	if !strings.Contains(strings.Join(strings.Fields(text.String()), " "), want) {
		t.Errorf("want %s in\n%s", want, &text)
	}
	if _, err := newReport(files[1:]); err == nil {
		t.Error("a report without cluster.c")
	}
}
