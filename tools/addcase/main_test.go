package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const name = "keys/get_of_a_missing_key"

const written = "# The point.\n\nscenario: FR-P2C-007-E003\nanchors: A03\nclass: edge\nsource: redis 8.6 t_string.c:getCommand\n\nnode a\n----\n\na GET k\n----\n"

// fake returns an adder whose directory has the case with this text, unless the text is empty. Commands that contain failing fail.
func fake(t *testing.T, text, failing string) (a adder, ran *[]string) {
	ran = new([]string)
	a = adder{dir: t.TempDir(), out: io.Discard, goCommand: func(stdout io.Writer, args []string) error {
		command := strings.Join(args, " ")
		*ran = append(*ran, command)
		fmt.Fprint(stdout, "{}")
		if failing != "" && strings.Contains(command, failing) {
			return errors.New("exit status 1")
		}
		return nil
	}}
	if text != "" {
		file := filepath.Join(a.dir, name+".case")
		if err := create(file); err != nil {
			t.Fatal(err)
		}
		setuptest.Write(t, file, text)
	}
	return a, ran
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestMissingCaseIsCreatedAndMustBeFilledIn(t *testing.T) {
	a, ran := fake(t, "", "")
	if err := a.add(name, "record"); err != nil {
		t.Fatal(err)
	}
	wantError(t, a.add(name, "record"), "get_of_a_missing_key.case:1: replace FILL-IN")
	if len(*ran) > 0 {
		t.Errorf("ran %q", *ran)
	}
}

func TestBadInputRunsNothing(t *testing.T) {
	for _, row := range []struct{ name, from, text, want string }{
		{"../outside", "record", "", "want AREA/WHAT"},
		{"keys/Get", "record", "", "want AREA/WHAT"},
		{name, "rekord", written, "want one of record, control"},
		{name, "record", strings.Replace(written, "# The point.\n\n", "", 1), "state the case's point"},
		{name, "record", strings.Replace(written, "class: edge\n", "", 1), "the header needs"},
	} {
		a, ran := fake(t, row.text, "")
		wantError(t, a.add(row.name, row.from), row.want)
		if len(*ran) > 0 {
			t.Errorf("%s: ran %q", row.want, *ran)
		}
	}
}

func TestFailedStepStopsAndCanBeResumed(t *testing.T) {
	a, ran := fake(t, written, "--tls")
	err := a.add(name, "record")
	wantError(t, err, `add "needs: plaintext"`)
	wantError(t, err, "just add-case "+name+" -from tls")
	if first, last := (*ran)[0], (*ran)[len(*ran)-1]; first != "run ./cmd/slotdiff record "+name || !strings.HasSuffix(last, "--tls") {
		t.Errorf("ran %q, want the steps from record to tls", *ran)
	}

	a, ran = fake(t, strings.Replace(written, "class:", "needs: plaintext\nclass:", 1), "--tls")
	if err := a.add(name, "tls"); err != nil {
		t.Fatal(err)
	}
	if (*ran)[0] != "run ./cmd/slotdiff run "+name || !slices.Contains(*ran, "generate ./...") {
		t.Errorf("ran %q, want the steps after tls", *ran)
	}
}

func TestRunWithoutTheBusMayLeaveTheCaseOut(t *testing.T) {
	for summary, passes := range map[string]bool{
		`{"cases": [{"verdict": "skip"}]}`:                      true,
		`{"cases": [{"verdict": "fail"}]}`:                      false,
		`{"cases": [{"verdict": "skip"}, {"verdict": "fail"}]}`: false,
		`{"cases": [{"verdict": "pass"}]}`:                      false, // the run has failed for another reason
		"no summary":                                            false,
	} {
		a := adder{out: io.Discard, goCommand: func(stdout io.Writer, _ []string) error {
			fmt.Fprint(stdout, summary)
			return errors.New("exit status 1")
		}}
		if err := a.runOrLeaveOut(nil); (err == nil) != passes {
			t.Errorf("%s: got %v", summary, err)
		}
	}
}

func TestCaseIsPutInCanonicalForm(t *testing.T) {
	a, _ := fake(t, written, "")
	if err := a.add(name, "record"); err != nil {
		t.Fatal(err)
	}
	if text := string(setuptest.Read(t, filepath.Join(a.dir, name+".case"))); !strings.Contains(text, "class:    edge\n") {
		t.Errorf("the header is not aligned:\n%s", text)
	}
}

func TestContributingNamesEveryStep(t *testing.T) {
	guide := string(setuptest.Read(t, "../../CONTRIBUTING.md"))
	for _, s := range steps {
		if !strings.Contains(guide, "`"+s.name+"`") {
			t.Errorf("CONTRIBUTING.md does not name the step %s", s.name)
		}
	}
}
