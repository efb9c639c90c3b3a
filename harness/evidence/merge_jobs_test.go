package evidence

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func withSettings(settings string, more func(*Summary)) func(*Summary) {
	return func(s *Summary) {
		s.Settings = settings
		more(s)
	}
}

func TestOnlyTheSameSettingsReplaceAJob(t *testing.T) {
	unchanged := func(*Summary) {}
	stopped := func(s *Summary) {
		s.Interrupted = true
		s.NotRun = []string{"redirect/b"}
		s.ExitCode = outcome.ExitNothing
	}
	for _, row := range []struct {
		what   string
		first  verdict.Verdict
		ending func(*Summary)
		want   int
	}{
		{"failed", verdict.Fail, unchanged, outcome.ExitDifferent},
		{"stopped", verdict.Pass, stopped, outcome.ExitNothing},
	} {
		older := shardDir(t, at, "1/1", withSettings("tls", row.ending), result(row.first, "redirect/a"))
		for settings, want := range map[string]int{"tls": outcome.ExitOK, "plain": row.want} {
			newer := shardDir(t, at.Add(time.Minute), "1/1", withSettings(settings, unchanged), result(verdict.Pass, "redirect/a"), result(verdict.Pass, "redirect/b"))
			if _, s := merged(t, older, newer); s.ExitCode != want {
				t.Errorf("a %s job with tls, and then one with %s: exit code %d, want %d", row.what, settings, s.ExitCode, want)
			}
		}
	}
}

func TestOtherSettingsDoNotReplaceAJobThatCouldNotStart(t *testing.T) {
	failed := &shard{Summary: &Summary{Shard: "1/1", Settings: "tls", Error: "no TLS"}}
	for settings, isReplaced := range map[string]bool{"tls": true, "plain": false} {
		_, err := Current([]*shard{{Summary: &Summary{Shard: "1/1", Settings: settings}}, failed})
		if (err == nil) != isReplaced {
			t.Errorf("a later job with %s: %v", settings, err)
		}
	}
}

// fuzzed returns the directory of shard i of 3 of a gate, in which a result of the swarm has some outcomes.
func fuzzed(t *testing.T, i int, name string, counts outcome.Counts) string {
	t.Helper()
	return shardDir(t, at.Add(time.Duration(i)*time.Minute), fmt.Sprint(i, "/3"), func(s *Summary) {
		s.Policy = outcome.PolicyFor(refkind.OtherBuild)
		counts.Ends = outcome.Tally{outcome.Equal: 1}
		s.Cases[0].Outcomes = counts
		s.Cases[0].Differences = []verdict.Cause{{Key: name}}
		s.ExitCode = counts.RunExitCode(s.Policy)
	}, result(verdict.Pass, name))
}

// The episodes of every shard have the same name.
func TestMergeKeepsTheEpisodesOfEachShard(t *testing.T) {
	same := outcome.Counts{Facts: outcome.Tally{outcome.Equal: 10}}
	unclear := outcome.Counts{Facts: outcome.Tally{outcome.Equal: 10, outcome.Unconfirmed: 1}}
	_, s := merged(t, fuzzed(t, 1, "swarm/episodes", unclear), fuzzed(t, 2, "swarm/episodes", same), fuzzed(t, 3, "swarm/episodes", same))
	if s.ExitCode != outcome.ExitInconclusive || s.Outcomes.Facts[outcome.Equal] != 30 {
		t.Errorf("exit code %d, facts %v", s.ExitCode, s.Outcomes.Facts)
	}
}

func TestSightingsAddUpAcrossShards(t *testing.T) {
	once := outcome.Counts{Steps: outcome.Tally{outcome.Sighted: 1}}
	twice := outcome.Counts{Steps: once.Steps, Facts: once.Steps}
	for _, row := range []struct {
		failures string
		first    outcome.Counts
		want     int
	}{
		{"a b c", once, outcome.ExitOK},
		{"a a b", once, outcome.ExitOK},
		{"a a a", once, outcome.ExitInconclusive},
		{"a a b", twice, outcome.ExitInconclusive},
	} {
		names := strings.Fields(row.failures)
		_, s := merged(t, fuzzed(t, 1, "swarm/"+names[0], row.first), fuzzed(t, 2, "swarm/"+names[1], once), fuzzed(t, 3, "swarm/"+names[2], once))
		if s.ExitCode != row.want {
			t.Errorf("%+v: exit code %d", row, s.ExitCode)
		}
	}
}

func TestJUnitOfAMergeIsRedIfAShardIsMissing(t *testing.T) {
	first := shardDir(t, at, "1/2", nil, result(verdict.Pass, "redirect/a"))
	second := shardDir(t, at, "2/2", nil, result(verdict.Pass, "redirect/b"))
	dir, _ := merged(t, first, second)
	if text := string(read(t, dir, "junit.xml")); strings.Contains(text, "<error") {
		t.Errorf("both shards:\n%s", text)
	}
	dir, _ = merged(t, first)
	text := string(read(t, dir, "junit.xml"))
	if err := checkJUnit(text); err != nil || !strings.Contains(text, `<error message="exit code 3: missing shards: 2/2"`) {
		t.Errorf("one shard: %v\n%s", err, text)
	}
}
