package commands

import (
	"context"
	"os"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// sendBlocking sends one command that may block, and leaves its reply to [awaitBlocked].
type sendBlocking struct{ *session }

func (p sendBlocking) send(w *cmdgen.Window) { p.write(w, w.Buf) }

func (p sendBlocking) receive(ctx context.Context, w *cmdgen.Window) (*difference, error) {
	waits, errs := p.settle()
	w.Blocked = waits == [2]bool{true, true}
	return p.explainErrors(ctx, w, 0, errs)
}

// awaitBlocked reads the reply to a command that may have blocked. A client that is still blocked, although everything sent since has been
// executed, is disconnected.
type awaitBlocked struct{ *session }

// send only opens the connections, because the window has no command.
func (p awaitBlocked) send(w *cmdgen.Window) {
	for i, s := range p.bed.sides {
		_, p.dialErrs[i] = s.conn(w.Conn)
	}
}

func (p awaitBlocked) receive(ctx context.Context, w *cmdgen.Window) (*difference, error) {
	waits, errs := p.settle()
	switch {
	case errs != [2]error{}:
		return p.explainErrors(ctx, w, 0, errs)
	case waits == [2]bool{}:
		return p.compare(ctx, w, 0, 1)
	}
	d := p.differenceAt(w, 0)
	for i, s := range p.bed.sides {
		d.answers[i] = "waits"
		if !waits[i] {
			var v resp.Value
			if v, errs[i] = s.conns[cmdgen.ConnBlock].Read(slowdown.Limit(s.ctx, replyTimeout)); errs[i] != nil {
				return p.explainErrors(ctx, w, 0, errs)
			}
			d.answers[i] = p.answer(d.id, v, s.fold)
		}
		s.conns[cmdgen.ConnBlock].Close()
		s.conns[cmdgen.ConnBlock] = nil
	}
	if waits[oracleSide] == waits[targetSide] {
		return nil, nil
	}
	return d, nil
}

// settle waits until each side has either answered the command on cmdgen.ConnBlock or blocked its client.
func (p *session) settle() (blocked [2]bool, errs [2]error) {
	for i, s := range p.bed.sides {
		blocked[i], errs[i] = s.settle()
	}
	return blocked, errs
}

func (s *side) settle() (blocked bool, err error) {
	c := s.conns[cmdgen.ConnBlock]
	for deadline := c.Limit(); !c.Waiting() && !c.Closed(); {
		v, err := s.admin.Do("INFO", "clients")
		if err != nil {
			return false, err
		}
		if !strings.Contains(string(v.Str), "blocked_clients:0\r") {
			blocked = !c.Waiting()
			break
		}
		if deadline.Passed() {
			return false, os.ErrDeadlineExceeded
		}
	}
	_ = c.Wait(c.Timeout) // if this fails, the read does too
	return blocked, nil
}
