package campaigntest

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

func always(int) bool { return true }

// gated runs a campaign against a target that answers GET foo as given and lacks some features, under a baseline.
func gated(t *testing.T, file string, update bool, answer string, lacks feature.Set, resume string) *campaign.Summary {
	t.Helper()
	b, err := baseline.Load([]string{file}, update)
	if err != nil {
		t.Fatal(err)
	}
	o := options(t, quiet())
	o.Triage.Oracle = faketest.New(map[string]string{"GET FOO": "-MOVED 12182 127.0.0.1:7000\r\n"})
	o.Triage.Target, o.Triage.Baseline, o.Resume = faketest.New(map[string]string{"GET FOO": answer}), b, resume
	b.BindForFuzzing(o.Triage.Target.Identity())
	env := campaign.Env{Baseline: b}
	env.Server.Without(lacks, "it says so")
	o.Lacks = env.Lacking(feature.All)
	sum := run(t, &fake{t: t, finds: always}, o)
	if _, err := b.WriteFindings(); err != nil {
		t.Fatal(err)
	}
	return sum
}

func TestBaselineAcceptsWhatWasWrittenAndNoMore(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const otherSlot, otherPortToo = "-MOVED 1 127.0.0.1:7000\r\n", "-MOVED 1 127.0.0.1:7001\r\n"
	file := setuptest.Write(t, filepath.Join(t.TempDir(), "baseline.txt"), "")
	first := gated(t, file, false, otherSlot, 0, "")
	if first.ExitCode != 1 || first.Findings[0].Cause != "divergence any redirect: slot" {
		t.Fatalf("with an empty baseline: exit code %d, %+v", first.ExitCode, first.Findings[0])
	}
	if sum := gated(t, file, true, otherSlot, feature.Scripts, ""); sum.ExitCode != 0 {
		t.Errorf("the update exits with %d", sum.ExitCode)
	}
	gated(t, file, true, "die", 0, "")
	text := setuptest.Read(t, file)
	entries := slices.DeleteFunc(slices.Sorted(strings.Lines(string(text))), func(line string) bool { return !strings.Contains(line, " | ") })
	want := []string{
		"new case=fuzz | divergence any redirect: slot | GET: -MOVED 1 127.0.0.1:7000, not -MOVED 12182 127.0.0.1:7000\n",
		"new | lacks scripts | it says so\n",
	}
	if !slices.Equal(entries, want) {
		t.Errorf("the baseline is\n%swant the entries %q", text, want)
	}
	for _, tc := range []struct {
		what, answer string
		lacks        feature.Set
		resume       string
		code         int
	}{
		{"what was written", otherSlot, feature.Scripts, "", 0},
		{"a finding from before the update", otherSlot, 0, first.Dir, 0},
		{"another part of the same answer", otherPortToo, 0, "", 1},
		{"another missing feature", otherSlot, feature.PubSub, "", 1},
		{"a crash", "die", 0, "", 1},
	} {
		if sum := gated(t, file, false, tc.answer, tc.lacks, tc.resume); sum.ExitCode != tc.code {
			t.Errorf("%s: exit code %d, want %d", tc.what, sum.ExitCode, tc.code)
		}
	}
}

// A confirmation that would never end is cut off and reported. The resumed campaign confirms the finding and counts each hit once.
func TestOutOfTimeThenResumed(t *testing.T) {
	longtest.Slow(t)
	out := quiet()
	o := options(t, out)
	target := o.Triage.Target
	stuck := fuzztest.StartWith(target, func(ctx context.Context, _ oracle.NodeSpec, _ int) (oracle.Node, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	o.Triage.Target, o.Duration, o.SetUp = stuck, 200*time.Millisecond, time.Hour
	sum := run(t, &fake{t: t, finds: always}, o)
	if sum.ExitCode != 2 || len(sum.Findings) != 1 || !sum.Findings[0].OutOfTime ||
		!strings.Contains(out.String(), "not confirmed in time") {
		t.Fatalf("exit code %d\n%s", sum.ExitCode, out)
	}
	o.Triage.Target, o.Duration, o.Resume = target, 0, sum.Dir
	sum = run(t, &fake{t: t, finds: always}, o)
	if sum.ExitCode != 1 || len(sum.Findings) != 1 || sum.Findings[0].Count != 6 {
		t.Fatalf("resumed: exit code %d\n%s", sum.ExitCode, out)
	}
	text := setuptest.Read(t, filepath.Join(sum.Findings[0].Dir, "finding.json"))
	var saved triage.Finding
	if err := json.Unmarshal(text, &saved); err != nil || saved != *sum.Findings[0] {
		t.Errorf("finding.json has %+v (%v), the summary %+v", saved, err, sum.Findings[0])
	}
}
