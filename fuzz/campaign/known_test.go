package campaign

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Only new, reproducible differences are learned, never crashes.
func TestLearn(t *testing.T) {
	group := func(kind cause.Kind, what string) *triage.Finding {
		return &triage.Finding{Kind: kind, Cause: string(kind) + " " + what, Title: "of a hit", Confirmed: 3, Times: 3}
	}
	seldom, noise, known := group(causekey.Divergence, "seldom"), group(causekey.Divergence, "noise"), group(causekey.Divergence, "known")
	seldom.Confirmed, noise.Noise, known.Known = 1, 1, "for a reason"
	file, n, err := Learn(t.TempDir(), oracle.Identity{Product: "redis", Version: "7.0.15"}, []*triage.Finding{
		group(causekey.Divergence, "GET: nil, not bulk"), group(cause.Invariant, "x"), seldom, noise, known,
		group(causekey.TargetCrash, "x"), group(causekey.TargetHang, "x"), group(causekey.OracleCrash, "x"), group(causekey.OracleCorrupt, "x"),
	})
	if err != nil || n != 2 {
		t.Fatalf("%d learnt, %v", n, err)
	}
	text := setuptest.Read(t, file)
	const want = "new case=fuzz | divergence GET: nil, not bulk | of a hit\nnew case=fuzz | invariant x | of a hit\n"
	if _, entries, _ := strings.Cut(string(text), "\n\n"); entries != want {
		t.Errorf("%s has\n%swant\n%s", file, text, want)
	}
}

// The omit and hold lines for the target's version reach the engine and are reported to the user.
func TestWithout(t *testing.T) {
	text := "omit | flags=0x1800 view=shards | a\nomit | view=conf | b\nhold | sender=known & gossip(about=malformed) | c\n"
	d, err := baseline.ParseDifferences("valkey-9.1.txt", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	lists := []*baseline.Differences{d}
	var env Env
	lines, err := env.Without(lists, oracle.Identity{Product: "valkey", Version: "9.1.2"})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"packets are compared without flags=0x1800: a (valkey-9.1.txt:1)", "states are compared without shards: a (valkey-9.1.txt:1)",
		"states are compared without conf: b (valkey-9.1.txt:2)",
		"holding back sender=known & gossip(about=malformed): c (valkey-9.1.txt:3)",
	}
	if !slices.Equal(lines, want) {
		t.Errorf("%s", strings.Join(lines, "\n"))
	}
	if env.Omit.Flags != bus.NodeFlags(0x1800) || !slices.Equal(env.Views, []string{"shards", "conf"}) || !env.Quirks.Holds() {
		t.Errorf("%+v", env)
	}
	alone := Env{Target: struct{ oracle.Driver }{}}
	if lines, err := alone.Without(lists, oracle.Identity{Product: "valkey", Version: "9.1.2"}); err != nil || !slices.Equal(lines, want[3:]) {
		t.Errorf("a campaign without a reference says %q, %v; want only what it holds back", lines, err)
	}
	var other Env
	if lines, err := other.Without(lists, oracle.Identity{Product: "valkey", Version: "8.1.1"}); err != nil || lines != nil ||
		other.Views != nil || other.Quirks.Holds() {
		t.Errorf("%v, %v, %+v", lines, err, other)
	}
}
