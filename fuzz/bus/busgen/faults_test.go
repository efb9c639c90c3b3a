//go:build slow

package busgen

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"

	calibratefaults "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// injected names the faults of app/calibrate/faults that packets can reveal.
var injected = []string{
	"any-version", "current-epoch-is-not-learned", "config-epoch-is-not-learned", "no-failover-is-not-learned", "pong-clears-nothing",
	"update-is-ignored", "older-claim-wins", "stale-claim-is-not-answered", "strangers-introduce-nodes", "replicas-report-failures",
	"nodes-without-address-are-learned", "gossip-brings-the-forgotten-back", "stranger-reports-a-failure", "host-name-stays",
	"shard-id-is-too-long", "shard-id-is-ignored", "address-stays", "votes-in-an-old-epoch", "others-forget-alone",
}

// withFaults is set in the test binary that was built with the faults.
const withFaults = "SLOTDIFF_WITH_FAULTS"

// differs runs an episode on a correct core and on a faulty one. It describes the first difference in what they send or close, or in their
// final state.
func differs(e *Episode, fault int) string {
	sound, faulty := newModel(new(guard.Progress)), newModel(new(guard.Progress))
	var sent [2][]byte
	sound.tap = func(frame []byte) { sent[0] = append(sent[0], frame...) }
	faulty.tap = func(frame []byte) { sent[1] = append(sent[1], frame...) }
	both := func(f func(*model) effect) string {
		a := f(sound)
		planted.Chosen = fault
		b := f(faulty)
		planted.Chosen = 0
		if fmt.Sprint(a.answers, a.closed) != fmt.Sprint(b.answers, b.closed) {
			return fmt.Sprintf("%v %v, not %v %v", a.answers, a.closed, b.answers, b.closed)
		}
		return ""
	}
	note := both(func(t *model) effect { t.meet(e.Met); return effect{} })
	for i := 0; i < len(e.Ops) && note == ""; i++ {
		op := &e.Ops[i]
		note = both(func(t *model) (eff effect) {
			switch op.Do {
			case DoDial:
				eff = t.dial(op.Link)
			case DoClose:
				eff = t.close(op.Link)
			case DoAdmin:
				eff, _ = t.admin(op.Args)
			case DoSettle:
				eff = t.settle()
			case DoSend:
				for range max(1, op.Times) {
					eff.add(t.send(op.Link, op.Frame))
				}
			}
			return eff
		})
		if note == "" && !slices.Equal(sent[0], sent[1]) {
			note = "sent frames"
		}
		sent[0], sent[1] = sent[0][:0], sent[1][:0]
		if note != "" {
			note = fmt.Sprintf("op %d: %s", i, note)
		}
	}
	if note != "" {
		return note
	}
	a, b := sound.n.AppendConfig(nil), faulty.n.AppendConfig(nil)
	if !bytes.Equal(a, b) {
		return fmt.Sprintf("nodes.conf: %q, not %q", a, b)
	}
	va, vb := sound.n.View(), faulty.n.View()
	for i := range va.Nodes {
		if va.Nodes[i].Reports != vb.Nodes[i].Reports {
			return "failure reports"
		}
	}
	return ""
}

// Every injected fault is found within a few hundred episodes and reduced to a few ops.
func TestInjectedFaultsAreFound(t *testing.T) {
	longtest.Skip(t)
	faults, err := calibratefaults.Select(calibratefaults.Faults(), injected)
	if err != nil {
		t.Fatal(err)
	}
	if os.Getenv(withFaults) != "" {
		findFaults(t, faults)
		return
	}
	overlay, err := calibratefaults.Combine("../../..", faults)
	if err != nil {
		t.Fatal(err)
	}
	list, err := overlay.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-overlay", list, "-v", "-run", "^"+t.Name()+"$", ".")
	cmd.Env = append(os.Environ(), withFaults+"=1")
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Error(err)
	}
}

func findFaults(t *testing.T, faults []calibratefaults.Fault) {
	const most = 400
	var sizes []int
	for i := range faults {
		name := faults[i].Name
		found := false
		for seed := uint64(1); seed <= most && !found; seed++ {
			e := Generate(seed, false, nil)
			note := differs(e, i+1)
			if note == "" {
				continue
			}
			found = true
			small := e
			for lo, hi := range reduce.Spans(t.Context(), func() int { return len(small.Ops) }) {
				if try := (&Episode{Met: e.Met, Ops: slices.Concat(small.Ops[:lo], small.Ops[hi:])}); differs(try, i+1) != "" {
					small = try
				}
			}
			sizes = append(sizes, len(small.Ops))
			t.Logf("%s: seed %d, %d ops reduced to %d: %s", name, seed, len(e.Ops), len(small.Ops), differs(small, i+1))
		}
		if !found {
			t.Errorf("%s: %d episodes and nothing was found", name, most)
		}
	}
	slices.Sort(sizes)
	if len(sizes) > 0 && sizes[len(sizes)/2] > 5 {
		t.Errorf("the median of the reduced episodes is %d ops: %v", sizes[len(sizes)/2], sizes)
	}
}
