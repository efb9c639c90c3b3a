package baseline_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// bound loads built-in baselines, and a file with the lines of own, for a target.
func bound(t *testing.T, target, own string, names ...string) *baseline.Baseline {
	t.Helper()
	file := filepath.Join(t.TempDir(), "own.txt")
	if err := os.WriteFile(file, []byte(own), 0o644); err != nil {
		t.Fatal(err)
	}
	b, err := baseline.Load(append(names, file), false)
	if err != nil {
		t.Fatal(err)
	}
	b.Bind(oracle.ParseShort(target), verdict.Strict)
	return b
}

// causeOf returns the cause that an answer has in the first step of a built-in case that begins with prefix and is answered with expected.
func causeOf(t *testing.T, b *baseline.Baseline, name, prefix, expected, answer string) verdict.Cause {
	t.Helper()
	text, err := cases.FS.ReadFile(name + scenario.Ext)
	if err != nil {
		t.Fatal(err)
	}
	c, err := scenario.Parse(name+scenario.Ext, text)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(c.StepList(), func(st *scenario.Step) bool {
		return strings.HasPrefix(st.Text(), prefix) && strings.HasPrefix(st.Expect[0], expected)
	})
	st := c.StepList()[i]
	step := verdict.Step{Line: st.Line, Text: st.Text(), Verdict: verdict.Fail, Want: st.Expect, Target: &verdict.Answer{Lines: []string{answer}}}
	return b.Causes(c, &verdict.Result{Steps: []verdict.Step{step}}, &step)[0]
}

func TestBuiltInBaselineAcceptsOnlyRecordedAnswers(t *testing.T) {
	b := bound(t, "valkey 9.1.2", "", "valkey-9.1")
	if v := causeOf(t, b, "keys/xread_routed", "a XREAD", "-MOVED", "*-1"); v.Known != "" {
		t.Errorf("an XREAD that is not redirected is accepted: %s", v.Known)
	}
	for answer, accepted := range map[string]bool{":1": true, ":0": false} {
		if v := causeOf(t, b, "keys/mset_without_last_value", "a MSETEX 2 {foo}1 v {foo}2 v EX", "-MOVED", answer); (v.Known != "") != accepted {
			t.Errorf("MSETEX answers %s: accepted as %q", answer, v.Known)
		}
	}
}

func TestFixedBugs(t *testing.T) {
	for _, tc := range []struct {
		own, answer     string
		named, accepted bool
	}{
		{"", "-MOVED 866 $q.addr", true, false},
		{"ok | fixes=all | we fix them", "-MOVED 866 $q.addr", true, true},
		{"ok | fixes=blocked-client-is-closed | we fix it", "-MOVED 866 $q.addr", true, true},
		{"ok | fixes=no-second-vote | we fix another", "-MOVED 866 $q.addr", true, false},
		{"ok | fixes=all | we fix them", "-MOVED 867 $q.addr", false, false},
	} {
		v := causeOf(t, bound(t, "mine 1", tc.own), "blocked/unblocked_when_demoted", "a/c recv", "-UNBLOCKED", tc.answer)
		if named := strings.Contains(v.Title, "Redis 8.6.3 has bug blocked-client-is-closed here"); named != tc.named || (v.Known != "") != tc.accepted {
			t.Errorf("%q, %s: %q is accepted as %q", tc.own, tc.answer, v.Title, v.Known)
		}
	}
}

func TestKnownCrashesArePutAside(t *testing.T) {
	b := bound(t, "valkey 9.1.2", "skip | bugs=valkey-9.1 | inherited")
	for name, skipped := range map[string]bool{"regress/spublish_without_shard_ids": true, "keys/mset_without_last_value": false, "keys/xread_routed": false} {
		if why := b.Skip(name); (why != "") != skipped {
			t.Errorf("%s is skipped as %q", name, why)
		}
	}
	file := filepath.Join(t.TempDir(), "typo.txt")
	os.WriteFile(file, []byte("ok | fixes=no-second-vot | typo\n"), 0o644)
	if _, err := baseline.Load([]string{file}, false); err == nil || !strings.Contains(err.Error(), "typo.txt:1") || !strings.Contains(err.Error(), "no-second-vote") {
		t.Errorf("a misspelled bug gives %v", err)
	}
}

// What a server does otherwise than Redis is compared and sent when Redis is not the other side.
func TestFuzzListsApplyOnlyAgainstRedis(t *testing.T) {
	valkey := oracle.ParseShort("valkey 9.1.2")
	for reference, applies := range map[string]bool{"redis 8.6.3": true, "valkey 9.1.2": false} {
		b := bound(t, "valkey 9.1.2", "", "valkey-9.1")
		b.Against(oracle.ParseShort(reference))
		b.BindForFuzzing(valkey)
		var held []string
		for _, h := range b.Holds() {
			held = append(held, h.When)
		}
		shortHeaders := slices.ContainsFunc(held, func(when string) bool { return strings.Contains(when, "TYPE32768") })
		if b.Omit().IsZero() == applies || shortHeaders != applies || !strings.Contains(strings.Join(held, " "), "ext(type=secret") {
			t.Errorf("against %s it omits %q and holds back %q", reference, b.Omit(), held)
		}
	}
}

// A build that was not recorded is asked, whatever its series is known for.
func TestSendKnownBugs(t *testing.T) {
	valkey := oracle.ParseShort("valkey 9.1.2")
	b := bound(t, "valkey 9.1.2", "")
	b.Against(valkey)
	b.SendKnownBugs()
	b.BindForFuzzing(valkey)
	for _, h := range b.Holds() {
		t.Errorf("it holds back %s", h.When)
	}
}

func TestFuzzEntriesAreAsNarrowAsTheirReasons(t *testing.T) {
	b := bound(t, "valkey 9.1.2", "")
	b.BindForFuzzing(oracle.ParseShort("valkey 9.1.2"))
	for _, tc := range []struct {
		key, input string
		accepted   bool
	}{
		{"divergence XREAD: -ERR syntax error, not -MOVED", "a XREAD x STREAMS foo 0", true},
		{"divergence XREAD: null array, not -MOVED", "a XREAD STREAMS foo 0", false},
		{"divergence SET: -ERR syntax error, not +OK", "a SET k v ifne w", true},
		{"divergence SET: -ERR syntax error, not +OK", "a SET k v KEEPTTL", false},
	} {
		if why := b.Listed(verdict.Cause{Key: tc.key, Input: tc.input}); (why != "") != tc.accepted {
			t.Errorf("%s after %s is accepted as %q", tc.key, tc.input, why)
		}
	}
}

// A list that nobody has named turns no check off if it is empty, or between two builds.
func TestUnaskedList(t *testing.T) {
	for target, onlyNew := range map[string]bool{"redis 8.6.3": false, "redis 8.0.6": true} {
		b, err := baseline.Load(nil, false)
		if err != nil {
			t.Fatal(err)
		}
		if onlyNew {
			b.ReferenceKind = refkind.OtherBuild
		}
		if b.BindForFuzzing(oracle.ParseShort(target)); b.AllowsUnrecorded() {
			t.Errorf("%s has no snapshots", target)
		}
	}
}

// Holding back what breaks the reference turns no check off. A built-in list does.
func TestListInACampaign(t *testing.T) {
	for reference, want := range map[string]bool{"redis 8.6.3": true, "valkey 9.1.2": false} {
		b, err := baseline.Load(nil, false)
		if err != nil {
			t.Fatal(err)
		}
		b.Against(oracle.ParseShort(reference))
		b.BindForFuzzing(oracle.ParseShort("valkey 9.1.2"))
		if b.AllowsUnrecorded() != want {
			t.Errorf("against %s: got %t", reference, !want)
		}
	}
}

// A named list leaves out the snapshots only if it is about another server than the reference, and never between two builds.
func TestNamedList(t *testing.T) {
	for _, row := range []struct {
		list, reference string
		twoBuilds, want bool
	}{
		{"valkey-9.1", "redis 8.6.3", false, true},
		{"valkey-9.1", "valkey 9.1.2", false, false},
		{"valkey-9.1", "redis 8.6.3", true, false},
		{"redis-8.6", "redis 8.6.3", false, false},
	} {
		b, err := baseline.Load([]string{row.list}, false)
		if err != nil {
			t.Fatal(err)
		}
		if row.twoBuilds {
			b.ReferenceKind = refkind.OtherBuild
		}
		b.Against(oracle.ParseShort(row.reference))
		if got := b.AllowsUnrecorded(); got != row.want {
			t.Errorf("%+v: got %t", row, got)
		}
	}
}
