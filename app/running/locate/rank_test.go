package locate

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// ran returns a trace with one line for each letter, in the function of that name.
func ran(letters string) trace { return traceOf(places(letters)) }

func places(letters string) (out []linecov.Place) {
	for _, letter := range letters {
		out = append(out, linecov.Place{File: "x.c", Line: int(letter), Function: string(letter)})
	}
	return out
}

func TestRank(t *testing.T) {
	for name, row := range map[string]struct {
		whole, before, other string
		passing              []string
		about, stack         string
		want                 string
	}{
		"passing cases clear a function":    {whole: "abcd", before: "abcd", passing: []string{"abc", "ab", "a"}, want: "dcb"},
		"the failing step weighs more":      {whole: "abcd", before: "abd", want: "c"},
		"the case's source weighs more":     {whole: "abcd", before: "abcd", about: "b", want: "b"},
		"other failures weigh too":          {whole: "abcd", before: "abcd", other: "de", want: "d"},
		"a crash has lost its counts":       {stack: "server(c+0x1f)[0x55]", want: "c"},
		"nothing stands out":                {whole: "abcd", before: "abcd"},
		"the failing case ran no change":    {passing: []string{"abc"}},
		"the only change that ran is named": {whole: "a", before: "a", passing: []string{"a", "a"}, want: "a"},
	} {
		f := &failure{group: "own", about: []evidence.Location{{Function: row.about}}, result: new(verdict.Result)}
		own := failingRun{f, ran(row.whole), ran(row.before)}
		if row.stack != "" {
			f.Kind, own.whole = causekey.TargetCrash, nil
			f.result.Steps = []verdict.Step{{Target: &verdict.Answer{Fault: &verdict.Fault{Detail: row.stack}}}}
		}
		s := spectrum{places: places("abcde"), failing: []failingRun{own}}
		if row.other != "" {
			s.failing = append(s.failing, failingRun{&failure{group: "other", result: new(verdict.Result)}, ran(row.other), nil})
		}
		for _, letters := range row.passing {
			s.passing = append(s.passing, ran(letters))
		}
		var got strings.Builder
		for _, l := range s.rank()["own"] {
			got.WriteString(l.Function)
		}
		if got.String() != row.want {
			t.Errorf("%s: the functions are %q, want %q", name, &got, row.want)
		}
	}
}

func TestIsOnStack(t *testing.T) {
	const stack = "node/command.(*Engine).invoke(0x1)\nnode/command.debug(0x2)\nvalkey-server(call+0x5c)[0x55]"
	for function, want := range map[string]bool{"Engine.invoke": true, "debug": true, "call": true, "Conn.invoke": false, "bug": false, "all": false} {
		if isOnStack(function, stack) != want {
			t.Errorf("%s: want %v", function, want)
		}
	}
}

func TestSourceOf(t *testing.T) {
	for line, want := range map[string][]string{
		"redis 8.6 cluster.c:migrateCommand, restoreCommand":            {"cluster.c migrateCommand", "cluster.c restoreCommand"},
		"slotdiff fuzz cases; redis 8.6 a.c:one b.c:two, found by hand": {"a.c one", "b.c two"},
		"redis 8.6 functions.c, script_lua.c":                           nil,
	} {
		var got []string
		for _, l := range sourceOf(line) {
			got = append(got, l.File+" "+l.Function)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}
