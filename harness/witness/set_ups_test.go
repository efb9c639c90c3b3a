package witness_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const nativeCase = "conf: native\nrecorded: redis 8.6.3\n\nnode a\n----\nok\n\na GET x\n----\n:1\n"

// saved stores the answers that a case gave to its last step as written and with its header, and returns the directory. An empty answer
// is left out.
func saved(t *testing.T, c *scenario.Case, written, native string) string {
	t.Helper()
	dir, set := t.TempDir(), witness.New("valkey 9.1.2")
	for form, answer := range map[*scenario.Case]string{c.AsWritten(): written, c: native} {
		if answer != "" {
			set.Put(form, map[int][]string{c.StepList()[1].Line: {answer}}, "")
		}
	}
	if err := set.Save(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// A case runs with the set-up that its answers were recorded with, so that answers from before "conf: native" keep their meaning.
func TestAnswersKeepTheirSetUp(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "area/x.case", nativeCase)
	for _, tc := range []struct {
		written, native  string
		asked, runs      bool // with the header
		answer, confLine string
	}{
		{":2", "", true, false, ":2", ""},
		{":2", "", false, false, ":2", ""},
		{"", ":3", false, true, ":3", "conf native"},
		{":2", ":3", true, true, ":3", "conf native"},
		{":2", ":3", false, false, ":2", "conf native"},
		{":2", ":2", true, true, ":2", "conf both"},
		{":2", ":2", false, false, ":2", "conf both"},
	} {
		dir := saved(t, c, tc.written, tc.native)
		set, err := witness.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		asked := c
		if !tc.asked {
			asked = c.AsWritten()
		}
		laid := set.Lay(asked)
		if laid.Header.NativeConf != tc.runs || laid.StepList()[1].Expect[0] != tc.answer || set.Recording(asked).Answers[2][0] != tc.answer {
			t.Errorf("%+v: it runs as\n%s", tc, scenario.Format(laid))
		}
		text := string(setuptest.Read(t, filepath.Join(dir, "area.answers")))
		if !strings.Contains(text, tc.confLine) || strings.Contains(text, "conf ") != (tc.confLine != "") {
			t.Errorf("%+v: the file is\n%s", tc, text)
		}
	}
}

func TestOverrides(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "area/x.case", nativeCase)
	dir := saved(t, c, "", ":2")
	_, rest, _ := strings.Cut(string(setuptest.Read(t, filepath.Join(dir, "area.answers"))), "case ")
	head, _, _ := strings.Cut(rest, "\n")
	for line, want := range map[string]string{
		"# why\n\n" + head + " | step 2 | random\r\n": "random",
		"area/x 000000000000 | step 2 | outdated":     "",
		head + " | step 2 |":                          "overrides.txt:1: want",
		head + " | step 2-9 | random":                 "overrides.txt:1: want",
	} {
		setuptest.Write(t, filepath.Join(dir, witness.OverridesFile), line)
		set, err := witness.Open(dir)
		switch {
		case err != nil && (want == "" || !strings.Contains(err.Error(), want)):
			t.Errorf("%q: %v", line, err)
		case err == nil && (set.Lay(c).Overrides[2] != want || set.Recording(c).Overrides[2] != want || set.MarkVarying(c).Overrides[2] != want):
			t.Errorf("%q: the overrides are %v, want %q", line, set.Overrides, want)
		}
	}
}
