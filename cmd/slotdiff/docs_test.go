package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// example is a command of a page with the output that the page shows.
type example struct {
	line   int
	cmd    string
	output []string
}

// examplesOf reads the blocks of a page that begin with ```console: a line that begins with "$ " is a command, what follows is its output.
// A command may have a here-document.
func examplesOf(page string) (out []example) {
	inside, inDocument := false, false
	for i, line := range strings.Split(page, "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			inside = line == "```console"
		case !inside:
		case inDocument:
			out[len(out)-1].cmd += "\n" + line
			inDocument = line != "EOF"
		case strings.HasPrefix(line, "$ "):
			out = append(out, example{line: i + 1, cmd: line[2:]})
			inDocument = strings.HasSuffix(line, "<<'EOF'")
		case len(out) > 0:
			out[len(out)-1].output = append(out[len(out)-1].output, line)
		}
	}
	return out
}

// What differs from run to run in the output of an example: times, and the widths of columns that hold them.
var (
	passing = regexp.MustCompile(`\b\d{8}T\d{6}Z-[a-z]+(-\d+)?\b|\b(\d+m)?\d+(\.\d+)?m?s\b`)
	gaps    = regexp.MustCompile(` {2,}`)
)

func plain(line string) string {
	return strings.TrimSpace(gaps.ReplaceAllString(passing.ReplaceAllString(line, "T"), "  "))
}

// shows reports whether an output is what a page shows. A line "..." stands for any lines.
func shows(want, got []string) bool {
	for len(want) > 0 {
		if strings.TrimSpace(want[0]) == "..." {
			for i := range len(got) + 1 {
				if shows(want[1:], got[i:]) {
					return true
				}
			}
			return false
		}
		if len(got) == 0 || plain(want[0]) != plain(got[0]) {
			return false
		}
		want, got = want[1:], got[1:]
	}
	return len(got) == 0
}

// provisioning matches the lines that only the first use of a server on a machine prints.
var provisioning = regexp.MustCompile(`(?m)^(reading the package lists|downloading|waiting for another) .*\n`)

// statedExit matches the line in which a command states its exit code.
var statedExit = regexp.MustCompile(`(?m)^result: .*\(exit code (\d)\)$`)

// verdictsPage has the worked examples from which a user predicts a result.
const verdictsPage = checkoutDir + "/docs/reference/verdicts.md"

// Every command that a page shows with its output prints that output, and exits with the code that it shows. Those of a guide or of the
// verdicts build on each other, in an empty folder.
func TestExamplesOfPages(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	count := 0
	for _, page := range pages(t) {
		examples := examplesOf(string(setuptest.Read(t, page)))
		if count += len(examples); examples == nil {
			continue
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			isGuide := filepath.Base(filepath.Dir(page)) == "guides"
			if isGuide { // a guide runs whole gates and campaigns
				longtest.RotateWith(t, "docs_test.go", page)
			}
			t.Parallel()
			inEmptyFolder, tmp := isGuide || page == verdictsPage, t.TempDir()+"/"
			for _, ex := range examples {
				if strings.Contains(ex.cmd, " process") {
					oracletest.Redis(t) // or the test is skipped
				}
				line, dir := ex.cmd, checkoutDir
				if inEmptyFolder {
					dir = tmp
				} else if strings.HasPrefix(line, "slotdiff run ") { // or it would write into the checkout
					line += " --out " + shellquote.Join(tmp+evidence.DefaultDir)
				}
				cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "NO_COLOR=1", "TERM=dumb")
				out, _ := cmd.CombinedOutput() // the page shows failures too
				text := strings.ReplaceAll(provisioning.ReplaceAllString(string(out), ""), tmp, "")
				got := strings.Split(strings.Trim(text, "\n"), "\n")
				want := strings.Split(strings.Trim(strings.Join(ex.output, "\n"), "\n"), "\n")
				if !shows(want, got) {
					t.Errorf("%s:%d: the output is\n%s", page, ex.line, out)
				}
				code := strconv.Itoa(cmd.ProcessState.ExitCode())
				if m := statedExit.FindStringSubmatch(strings.Join(ex.output, "\n")); m != nil && m[1] != code {
					t.Errorf("%s:%d: the exit code is %s, want %s", page, ex.line, code, m[1])
				}
			}
		})
	}
	if count < 3 {
		t.Errorf("%d examples: the pages show more, or the test does not find them", count)
	}
}

// The worked examples show every exit code. TestExamplesOfPages runs them.
func TestVerdictsShowEveryExitCode(t *testing.T) {
	shown := map[string]bool{}
	for _, ex := range examplesOf(string(setuptest.Read(t, verdictsPage))) {
		if m := statedExit.FindStringSubmatch(strings.Join(ex.output, "\n")); m != nil {
			shown[m[1]] = true
		}
	}
	for code := range outcome.ExitMeanings {
		if !shown[strconv.Itoa(code)] {
			t.Errorf("no example exits with %d", code)
		}
	}
}

// The tutorial's report gives the result that the page shows.
func TestTutorialReport(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	oracletest.Binary(t) // or the test is skipped
	blocks := fencedCode.FindAllStringSubmatch(string(setuptest.Read(t, checkoutDir+"/docs/reference/cases.md")), 3)
	report, result := blocks[0][1], blocks[2][1]
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", "slotdiff import report.md -o sort.case; slotdiff record sort.case --oracle process --times 2")
	cmd.Dir = t.TempDir()
	setuptest.Write(t, filepath.Join(cmd.Dir, "report.md"), report)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), result) {
		t.Errorf("%v, want %q\n%s", err, result, out)
	}
}

func TestShows(t *testing.T) {
	got := []string{"pass  x  1.2s", "", "1 pass in 3s", "evidence: artifacts/runs/20261218T013247Z-run"}
	for _, tc := range []struct {
		want string
		ok   bool
	}{
		{"pass  x  7s\n\n1 pass in 1m3s\nevidence: artifacts/runs/20200101T000000Z-run", true},
		{"...\n1 pass in 3s\n...", true},
		{"...", true},
		{"pass  x  1.2s", false},
		{"...\n2 pass in 3s\n...", false},
		{"pass  y  1.2s\n...", false},
	} {
		if shows(strings.Split(tc.want, "\n"), got) != tc.ok {
			t.Errorf("%q: want %v", tc.want, tc.ok)
		}
	}
}
