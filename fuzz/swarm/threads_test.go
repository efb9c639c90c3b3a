package swarm

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
)

func TestEachBuildWakesItsThreadsWithItsOwnCommand(t *testing.T) {
	listing := func(command []string) *drive.Server {
		return &drive.Server{Directives: map[string]drive.Directive{command[2]: {}}}
	}
	e := engineOf(sound, sound, true)
	e.opts.Target, e.opts.Reference = listing(wakeThreads[0]), listing(wakeThreads[1])
	for _, saved := range wakeThreads {
		in := &trace.Trace{Steps: []trace.Step{{Verb: trace.Do, Args: saved}}}
		for i, build := range []runner{e.target, e.reference} {
			if got := e.withWakeCommandOf(build, in).Steps[0].Args; !slices.Equal(got, wakeThreads[i]) {
				t.Errorf("%q becomes %q, want %q", saved, got, wakeThreads[i])
			}
		}
	}
}
