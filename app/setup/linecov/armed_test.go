//go:build linux && amd64

package linecov

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
)

// The commit lacks the lines that end with "new", and has the one that begins with "//old". The program does what would kill a process with
// breakpoints: it blocks all signals, takes SIGTRAP for itself, and runs a armed line in many threads at once.
var armedSources = map[string]string{
	"main.c": `#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <sys/wait.h>
#define THREADS 8 // new
int helper(int);
static volatile int trapped, sum;
static void on_trap(int signal) { trapped = signal; }
static void *work(void *unused) {
    sum = helper(sum); // new
    return unused;
}
int main(int argc, char **argv) {
    signal(SIGTRAP, on_trap);
    raise(SIGTRAP);
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, NULL);
    pthread_t threads[8];
    for (int i = 0; i < 8; i++) pthread_create(&threads[i], NULL, work, NULL);
    for (int i = 0; i < 8; i++) pthread_join(threads[i], NULL);
    if (fork() == 0) {
        dprintf(1, "child\n"); // new
        abort();
    }
    wait(NULL);
    if (argc > 1) {
        dprintf(1, "%s\n", argv[1]); // new
    }
//old    puts("deleted");
    return trapped != SIGTRAP;
}
`,
	"lib/helper.c": `#include <stdio.h>
int helper(int n) {
    if (n < 0) // new
        dprintf(1, "negative %d\n", n); // new
    return n;
}
`,
}

func TestBreakpoints(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	root, _ := filepath.EvalSymlinks(t.TempDir())
	run := func(env []string, line string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-c", "ulimit -c 0; "+line)
		cmd.Dir, cmd.Env = root, env
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	for _, tool := range []string{"cc", "git"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	run(nil, "git init -q && mkdir lib")
	for name, text := range armedSources {
		old := slices.DeleteFunc(strings.SplitAfter(text, "\n"), func(line string) bool { return strings.HasSuffix(line, "// new\n") })
		setuptest.Write(t, filepath.Join(root, name), strings.ReplaceAll(strings.Join(old, ""), "//old", ""))
	}
	run(nil, "git add . && git -c user.name=t -c user.email=t@localhost commit -qm base")
	for name, text := range armedSources {
		setuptest.Write(t, filepath.Join(root, name), strings.Replace(text, "//old        puts(\"deleted\");\n", "", 1))
	}
	base, err := Resolve(t.Context(), root, "HEAD")
	if err != nil {
		t.Fatal(err)
	}
	negative := evidence.Gap{File: "lib/helper.c", Function: "helper", Lines: []int{4}}
	for _, flags := range []string{
		"-O0 -g1 -no-pie", "-O3 -g -flto", "-O1 -gdwarf-4 -ffile-prefix-map=" + root + "=/elsewhere",
		"-O1 -g -gsplit-dwarf", "-O1 -gdwarf-4 -gsplit-dwarf",
		"-O1 -g && objcopy --only-keep-debug program program.debug && objcopy --strip-all --add-gnu-debuglink=program.debug program",
	} {
		set, err := breakpoints.New(t.Context(), t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		run(nil, "cc -pthread -o program main.c lib/helper.c "+flags)
		env := set.Env(t.Context(), os.Environ())
		run(env, "./program")
		armed, err := base.Arm(t.Context(), set)
		if err != nil {
			t.Fatalf("%s: %v", flags, err)
		}
		expect := func(gaps ...evidence.Gap) {
			t.Helper()
			uncounted := []evidence.Gap{{File: "main.c", Lines: []int{7}}, {File: "main.c", Function: overview.Deleted, Lines: []int{32}}}
			want := &evidence.Changes{Since: base.Commit, Lines: 5, Gaps: gaps, Uncounted: uncounted}
			if diff := cmp.Diff(want, armed.Coverage().Changes); diff != "" {
				t.Errorf("%s: %s", flags, diff)
			}
		}
		run(env, "./program")
		run(set.Inert().Env(t.Context(), os.Environ()), "./program word") // the reference's lines do not count
		expect(negative, evidence.Gap{File: "main.c", Function: "main", Lines: []int{30}})

		// Line 33 is the statement after the deleted code. Each measurement begins anew, although an earlier one has hit the same lines.
		always := []Place{{"lib/helper.c", 3, "helper"}, {"main.c", 12, "work"}, {"main.c", 25, "main"}}
		word, besideDeleted := Place{"main.c", 30, "main"}, Place{"main.c", 33, "main"}
		for line, want := range map[string][]Place{
			"./program":      slices.Concat(always, []Place{besideDeleted}),
			"./program word": slices.Concat(always, []Place{word, besideDeleted}),
		} {
			ran, err := armed.Measure(t.Context(), func(ctx context.Context) { run(set.Env(ctx, os.Environ()), line) })
			if err != nil || !slices.Equal(ran, want) {
				t.Errorf("%s: %s has run %v, %v; want %v", flags, line, ran, err, want)
			}
		}
		expect(negative)
	}
}
