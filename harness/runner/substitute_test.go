//go:build slow

package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// A later Redis has changed the answers to GET x and GET y. As a substitute it fails no target for that, and hides no other difference.
func TestSubstitute(t *testing.T) {
	t.Parallel()
	const text = "node a\n----\nok\n\na GET x\n----\n+old\n\nwait a within=50ms\nGET y\n----\n+old\n\na GET z\n----\n+old\n"
	server := func(answers string) *faketest.Driver {
		replies := map[string]string{}
		for i, a := range strings.Fields(answers) {
			if a != "die" {
				a = "+" + a + "\r\n"
			}
			replies["GET "+"XYZ"[i:i+1]] = a
		}
		return faketest.New(replies)
	}
	for _, tc := range []struct {
		what, later, target string
		substitute          bool
		want                verdict.Verdict
		changed             string
	}{
		{"as recorded", "new new old", "old old old", true, verdict.Pass, `the oracle says "+new", not "+old"`},
		{"as the later release", "new new old", "new new old", true, verdict.Pass, ""},
		{"nothing has changed", "old old old", "old old old", true, verdict.Pass, ""},
		{"the later release crashes", "die old old", "old old old", true, verdict.Pass, "oracle: "},
		{"wrong in the changed step", "new new old", "bug old old", true, verdict.Fail, "+new"},
		{"wrong after the changed step", "new new old", "old old bug", true, verdict.Fail, "+new"},
		{"wrong before the changed step", "old old new", "bug old old", true, verdict.Fail, ""},
		{"as the later release, then wrong", "new new old", "new new bug", true, verdict.Fail, ""},
		{"half of each", "new old new", "new old old", true, verdict.Fail, "+new"},
		{"a crash in the changed step", "new new old", "die old old", true, verdict.Fail, ""},
		{"the user has chosen the release", "new new old", "old old old", false, verdict.Fail, ""},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			later := &versioned{server(tc.later), oracle.Identity{Product: "redis", Version: "8.6.99"}}
			cfg := Config{Oracle: later, Target: server(tc.target), Mode: verdict.Strict, SkipEnd: true, Substitute: tc.substitute}
			c := parseCase(t, text)
			c.Header.Recorded = "redis 8.6.3"
			res := Run(t.Context(), c, cfg)
			if res.Verdict != tc.want || (res.Changed == "") != (tc.changed == "") || !strings.Contains(res.Changed, tc.changed) {
				t.Errorf("%s (%s), changed %q; want %s, changed %q", res.Verdict, res.Cause, res.Changed, tc.want, tc.changed)
			}
		})
	}
}

// Differing returns a cache in which a kind of fact has differed so often that no time is spent on confirming it.
func Differing(kind string) *Proven {
	p := new(Proven)
	p.differing.cases = map[string]int{kind: manyCases}
	return p
}
