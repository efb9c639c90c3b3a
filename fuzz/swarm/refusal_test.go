package swarm

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
)

// refusing is a build without bugs that answers one step with an error.
type refusing struct {
	model
	answer drive.Answer
}

func (a refusing) Run(_ context.Context, t *trace.Trace, _ drive.Options) (*drive.Result, error) {
	return &drive.Result{Trace: t, Complete: true, Clients: []drive.Client{{Answers: []drive.Answer{a.answer}}}}, nil
}

func TestRefusedReproducerProvesAFixOnlyIfItsTriggerIsRefused(t *testing.T) {
	t.Parallel()
	const prepares, triggers = 1, 2
	for name, row := range map[string]struct {
		step           int
		reply, comment string
		want           tracker.Answer
	}{
		"the trigger is refused":           {triggers, "-ERR bad rank", "", tracker.No},
		"the trigger is unknown":           {triggers, "-ERR unknown command 'LPOS'", "", tracker.Unknown},
		"the data is refused":              {prepares, "-OOM no memory", "", tracker.Unknown},
		"the data has always been refused": {prepares, "-OOM no memory", refusedMark + " 1\n", tracker.No},
	} {
		e, head := engineOf(nil, sound, false), row.comment+subject.ReducedMark+string(differs.Signature())+"\n"
		e.target = refusing{answer: drive.Answer{Step: row.step, Reply: []byte(row.reply)}}
		b := tracker.OfText(append([]byte(head), traceOf("LPUSH k a", "LPOS k a").Text()...))
		if got := tracker.Replay(t.Context(), triageOf(e).Bench(), b, tracker.Effort{Times: 1}); got.Present != row.want {
			t.Errorf("%s: the bug is there: %q, want %q", name, got.Present, row.want)
		}
	}
}
