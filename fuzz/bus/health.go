package bus

import (
	"cmp"
	"errors"
	"fmt"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	failures "github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// health returns a crash or hang of either side, or nil.
func (ln *lane) health(op int, note string) *failure {
	var errs [2]error
	var wg sync.WaitGroup
	for i, s := range ln.sides {
		if !isClosed(s.quit) {
			wg.Go(func() { errs[i] = s.watchdog.Health(s.background(), s.node) }) // triage checks again with a longer timeout
		} else if s.hasCrashed() { // the wait was interrupted, perhaps for the other side
			errs[i] = client.Ended(s.node)
		}
	}
	wg.Wait()
	var failed [2]*failure
	for i, s := range ln.sides {
		err := errs[i]
		if err == nil {
			continue
		}
		d := difference{text: fmt.Sprintf("%s: hang: %s", s.name, note), failed: hang, log: s.node.Log()}
		if errors.Is(err, client.ErrEnded) {
			end := s.node.Err()
			d.text, d.failed = fmt.Sprintf("%s: crash: %v", s.name, cmp.Or(end, errors.New(note))), record.Exited(end)
		}
		failed[i] = &failure{d.failed.Check.Kind(i == 0), d, op}
		s.stop()
	}
	if f := failed[1]; failed[0] == nil && f != nil && f.kind == causekey.TargetHang { // no driver sees a hang, and this run may be a reduction's
		register.BuildOf(ln.sides[1].driver).Add(ln.sides[1].background(), failures.Hang, f.log)
	}
	return ln.ofBoth(failed)
}

// corruption returns a sanitizer's report or a broken invariant of either side, or nil.
func (ln *lane) corruption(op int) *failure {
	var failed [2]*failure
	for i, s := range ln.sides {
		if report := crash.Survived(s.node); report != nil {
			d := difference{text: s.name + ": logged " + report.Key(), failed: record.Survived(report), log: s.node.Log()}
			s.stop() // a process reports each place once
			failed[i] = &failure{record.Logged.Kind(i == 0), d, op}
		} else if s.broken != nil {
			failed[i] = &failure{record.Invariant.Kind(i == 0), s.broke(": ", s.fold(s.broken.Error())), op}
		}
	}
	return ln.ofBoth(failed)
}
