package linecov

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/counters"
)

// A toy answers each byte of its input with a line, and exits at the end of it. Its function has branches for a, b, c and x. The commit
// lacks the lines that are marked as new.
const (
	toyC = `#include <stdio.h>
static void answer(int c) {
    if (c == 'a') // new
        puts("A"); // new
    if (c == 'b') // new
        puts("B"); // new
    if (c == 'c') // new
        puts("C"); // new
    if (c == 'x') // new
        puts("X"); // new, untaken
    if (c == 'y')
        puts("Y");
}
int main(void) {
    setbuf(stdout, NULL);
    for (int c; (c = getchar()) != EOF;) answer(c);
}
`
	toyGo = `package main

import "os"

type toy struct{}

func (*toy) answer(c byte) {
	switch c {
	case 'a': // new
		os.Stdout.WriteString("A\n") // new
	case 'b': // new
		os.Stdout.WriteString("B\n") // new
	case 'c': // new
		os.Stdout.WriteString("C\n") // new
	case 'x': // new
		// new, but no code
		os.Stdout.WriteString("X\n") // new, untaken
	case 'y':
		os.Stdout.WriteString("Y\n")
	}
}

func main() {
	for c := []byte{0}; ; new(toy).answer(c[0]) {
		if _, err := os.Stdin.Read(c); err != nil {
			return
		}
	}
}
`
	toyRust = `use std::io::Read;
fn answer(c: u8) {
    match c {
        b'a' => println!("A"), // new
        b'b' => println!("B"), // new
        b'c' => println!("C"), // new
        b'x' => println!("X"), // new, untaken
        _ => println!("Y"),
    }
}
fn main() {
    std::io::stdin().bytes().for_each(|c| answer(c.unwrap()));
}
`
)

func shell(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// repository makes one in the working directory, with the file as its uncommitted change.
func repository(t *testing.T, name, text string) *Base {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	t.Chdir(t.TempDir())
	setuptest.Write(t, name, regexp.MustCompile(`(?m)^.*// new.*\n`).ReplaceAllString(text, ""))
	shell(t, "git init -q --template=; git add .; git -c maintenance.auto=false -c user.name=t -c user.email=t@localhost commit -qm base")
	setuptest.Write(t, name, text)
	base, err := Resolve(t.Context(), ".", "HEAD")
	if err != nil {
		t.Fatal(err)
	}
	return base
}

// ask runs the toy until it has answered. Then the toy is saved and killed, or it exits.
func ask(t *testing.T, store *counters.Store, input string, kill bool) (saved bool) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "./toy")
	cmd.Env = store.Env()
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(in, input)
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if kill {
		saved = store.Save(cmd.Process.Pid)
		_ = cmd.Process.Kill()
	}
	in.Close()
	if err := cmd.Wait(); (err != nil) != kill {
		t.Fatalf("kill %v: %v", kill, err)
	}
	return saved
}

// useRustsLLVM finds the tools for rustc's version of LLVM under Debian's names. If RUSTC names the compiler, they must exist.
func useRustsLLVM(t *testing.T) {
	t.Helper()
	out, _ := exec.CommandContext(t.Context(), tool("RUSTC", "rustc"), "-vV").Output()
	_, version, _ := strings.Cut(string(out), "LLVM version: ")
	major, _, _ := strings.Cut(version, ".")
	if _, err := exec.LookPath("llvm-cov-" + major); err != nil && os.Getenv("RUSTC") == "" {
		t.Skip("needs rustc, and Debian's llvm of the same version")
	}
	t.Setenv("LLVM_COV", "llvm-cov-"+major)
	t.Setenv("LLVM_PROFDATA", "llvm-profdata-"+major)
}

// The branches that killed and exiting processes took are not listed, however often the counters are read. The one that none took is.
func TestChanges(t *testing.T) {
	longtest.Slow(t)
	for _, tc := range []struct {
		file, text, build, function string
		lines, untaken              int
	}{
		{"toy.c", toyC, "gcc --coverage -o toy toy.c", "answer", 8, 10},
		{"toy.go", toyGo, "go mod init example.com/toy; go build -cover", "toy.answer", 4, 17},
		{"toy.rs", toyRust, "${RUSTC:-rustc} -C instrument-coverage toy.rs", "toy::answer", 4, 7},
	} {
		t.Run(tc.file, func(t *testing.T) {
			if tc.text == toyRust {
				useRustsLLVM(t)
			}
			base, store := repository(t, tc.file, tc.text), counters.New(t.TempDir())
			shell(t, tc.build)
			ask(t, store, "a", true)
			if err := Check(t.Context(), store); err != nil {
				t.Fatal(err)
			}
			ask(t, store, "b", true)
			ask(t, store, "a", true)
			ask(t, store, "c", false)
			p, _, err := Read(t.Context(), store)
			if err != nil {
				t.Fatal(err)
			}
			got, err := base.Changes(t.Context(), p, time.Now())
			want := &evidence.Changes{
				Since: base.Commit, Lines: tc.lines, Gaps: []evidence.Gap{{File: tc.file, Function: tc.function, Lines: []int{tc.untaken}}},
			}
			if diff := cmp.Diff(want, got); err != nil || diff != "" {
				t.Errorf("%v\n%s", err, diff)
			}
			lcov := string(p.Lcov(base.Root))
			records := []string{"SF:" + tc.file, fmt.Sprintf("DA:%d,0", tc.untaken)}
			if tc.text != toyGo { // it does not count
				records = append(records, "FNDA:4,"+tc.function)
			}
			for _, record := range records {
				if !strings.Contains(lcov, record+"\n") {
					t.Errorf("want %s in\n%s", record, lcov)
				}
			}
		})
	}
}

func TestProgramWithoutCounters(t *testing.T) {
	longtest.Slow(t)
	repository(t, "toy.c", toyC)
	for _, build := range []string{"gcc -o toy toy.c", "gcc --coverage -s -o toy toy.c"} {
		shell(t, build)
		store := counters.New(t.TempDir())
		if saved, err := ask(t, store, "a", true), Check(t.Context(), store); saved || !errors.Is(err, counters.ErrNone) {
			t.Errorf("%s: saved %v, %v", build, saved, err)
		}
	}
}

func TestChangesThatCannotBeTrusted(t *testing.T) {
	longtest.Slow(t)
	base := repository(t, "toy.c", toyC)
	setuptest.Write(t, "added.c", "void f(void) {}\n")
	setuptest.Write(t, "notes.txt", "no code\n")
	p := Profile{}
	p.file("/elsewhere/toy.c").addLine(4, "answer", 0)
	if _, err := base.Changes(t.Context(), p, time.Now()); err == nil || !strings.Contains(err.Error(), "where the server was built") {
		t.Errorf("a server of other sources: %v", err)
	}
	p.file(filepath.Join(base.Root, "added.c")).addLine(1, "f", 0)
	got, err := base.Changes(t.Context(), p, time.Now().Add(-time.Hour))
	want := &evidence.Changes{
		Since: base.Commit, Lines: 1, Gaps: []evidence.Gap{{File: "added.c", Function: "f", Lines: []int{1}}},
		Unmeasured: []string{"toy.c"}, Stale: []string{"added.c"},
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if _, err := Resolve(t.Context(), os.TempDir(), "HEAD"); err == nil {
		t.Error("a revision outside a repository")
	}
}

func TestReadable(t *testing.T) {
	for symbol, want := range map[string]string{
		"cluster.c:answer": "answer", "_ZN7cluster4Node4pingEi": "cluster::Node::ping", "_RNCNvCs1234_3toy4main0B3_": "toy::main",
	} {
		if got := readable(symbol); got != want {
			t.Errorf("%s: %s, want %s", symbol, got, want)
		}
	}
}
