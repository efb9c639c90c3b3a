//go:build slow

package linecov

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/counters"
)

// Of votesC, only the lines 15, 16 and 20 to 22 run.
const (
	votesC = `#include <stdio.h>
#define QUORUM 2
int failover(int votes, int needed) {
    /* It counts. */
    if (votes < needed)
        return 0;
    printf("%d %d\n",
           3,
           4);
    return 1;
}
int unused(void) { return 7; }
static int limits[] = {
    5};
void answer(int c) {
    if (c == 'x') {
        puts("X");
        puts("Y");
    }
    c++;
    c--;
}
`
	mainC = `#include <stdio.h>
void answer(int);
int main(void) {
    setbuf(stdout, NULL);
    for (int c; (c = getchar()) != EOF; puts("")) answer(c);
}
`
	git = `git() { command git -c user.name=t -c user.email=t@localhost -c maintenance.auto=false -c protocol.file.allow=always "$@"; }; `
	// submodule moves votes.c into one, and commits that.
	submodule = "git init -q lib; git rm -q --cached votes.c; mv votes.c lib; " +
		"git -C lib add .; git -C lib commit -qm one; git submodule -q add ./lib lib; "
)

// listed builds and runs the toy, and describes the changes since HEAD.
func listed(t *testing.T, build string) string {
	t.Helper()
	shell(t, build)
	store := counters.New(t.TempDir())
	ask(t, store, "a", true)
	base, err := Resolve(t.Context(), ".", "HEAD")
	if err != nil {
		t.Fatal(err)
	}
	p, _, err := Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	c, err := base.Changes(t.Context(), p, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprint(c.Lines)
	for _, g := range c.Gaps {
		text += " " + g.File + ":" + g.Ranges()
	}
	for _, g := range c.Uncounted {
		text += " " + cmp.Or(g.Function, "uncounted") + " " + g.File + ":" + g.Ranges()
	}
	return strings.Join(append([]string{text}, append(c.Unmeasured, c.Uncompared...)...), " unknown ")
}

func TestKindsOfChanges(t *testing.T) {
	const edit = "sed -i 's/votes < needed/votes <= needed/' "
	for _, tc := range []struct{ name, change, want string }{
		{"a deleted check", "sed -i 5,6d votes.c", "0 (deleted) votes.c:5"},
		{"a deleted check before a line that runs", "sed -i 16,19d votes.c", "0 (deleted) votes.c:16"},
		{"a deleted check beside an edit", "sed -i '16,19d; s/c++/c += 2/' votes.c", "1 (deleted) votes.c:16"},
		{"a check that became a comment", "sed -i '5,6s|^|//|' votes.c", "0 (deleted) votes.c:5"},
		{"a deletion at the end of a block", "sed -i 18d votes.c", "0 (deleted) votes.c:18"},
		{"a deletion after a block", "sed -i 20d votes.c", "0 (deleted) votes.c:20"},
		{"an emptied block", "sed -i 17,18d votes.c", "0 (deleted) votes.c:17"},
		{"a deleted function", "sed -i 12d votes.c", "0 (deleted) votes.c:12"},
		{"a deleted file", "touch a.c; git add a.c; git commit -qm a; rm a.c", "0 unknown a.c"},
		{"a comment", "sed -i 's/It counts/It votes/' votes.c", "0"},
		{"a later line of a statement", "sed -i 's/ 4)/ 6)/' votes.c", "1 votes.c:7"},
		{"a macro and a table", "sed -i 's/QUORUM 2/QUORUM 3/; s/5}/6}/' votes.c", "0 uncounted votes.c:2,14"},
		{"a moved file", "git mv votes.c 'new name.c'", "0"},
		{"a moved file with an edit", "git mv votes.c moved.c; " + edit + "moved.c", "1 moved.c:5"},
		{"a new submodule", submodule, "13 lib/votes.c:3,5-7,10 lib/votes.c:12 lib/votes.c:17-18 unknown votes.c"},
		{"an edit in a submodule", submodule + "git commit -qm lib; " + edit + "lib/votes.c", "1 lib/votes.c:5"},
		{"a commit in a submodule", submodule + "git commit -qm lib; " + edit + "lib/votes.c; git -C lib commit -qam two", "1 lib/votes.c:5"},
		{
			"a submodule without its history",
			submodule + "git commit -qm lib; rm -rf lib/.git; git init -q lib; git -C lib add .; git -C lib commit -qm other", "0 unknown lib",
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			repository(t, "votes.c", votesC)
			setuptest.Write(t, "main.c", mainC)
			shell(t, git+"git add .; git commit -qm main; "+tc.change)
			if got := listed(t, "find . -name '*.c' -exec gcc --coverage -o toy {} +"); got != tc.want {
				t.Errorf("%s, want %s", got, tc.want)
			}
		})
	}
}

func TestLaterLinesOfGoStatements(t *testing.T) {
	repository(t, "toy.go", strings.ReplaceAll(toyGo, "// new", "//")+`
func failover(votes, needed int) []bool {
	return []bool{
		votes > 0 &&
			votes >= needed, // new
	}
}
`)
	if got, want := listed(t, "go mod init example.com/toy; go build -cover"), "1 toy.go:34"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Children write their own counters. One that dies halfway through a file takes nothing from those before and after it.
func TestChildThatDiesWhileItWrites(t *testing.T) {
	var text, calls strings.Builder
	for i := range 300 {
		fmt.Fprintf(&text, "int f%d(int x) { return x > 1 ? x : %[1]d; }\n", i)
		fmt.Fprintf(&calls, "f%d(x) + ", i)
	}
	repository(t, "toy.c", text.String()+"int all(int x) { return "+calls.String()+`0; }
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
int early(int x) { return x; }
int late(int x) { return x; }
void child(int (*work)(int), rlim_t bytes) {
    if (fork() == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){bytes, bytes});
        exit(work(0));
    }
    wait(NULL);
}
int main(void) {
    child(early, RLIM_INFINITY);
    child(all, 4096);
    child(late, RLIM_INFINITY);
    child(late, RLIM_INFINITY);
    write(1, "\n", 1);
    getchar();
}
`)
	shell(t, "${CC:-gcc} --coverage -o toy toy.c")
	store := counters.New(t.TempDir())
	ask(t, store, "", true)
	store.Collect()
	ask(t, store, "", true)
	p, _, err := Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	lcov := string(p.Lcov(""))
	for _, record := range []string{"FNDA:2,early\n", "FNDA:4,late\n", "FNDA:0,all\n"} {
		if !strings.Contains(lcov, record) {
			t.Errorf("no %s", record)
		}
	}
}
