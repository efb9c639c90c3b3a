package commands

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// session sends windows to both sides of a stage and compares what comes back.
type session struct {
	bed      *testbed
	coverage *coverage
	gen      *generator // is told what was reached; may be nil
	// pass reports whether to go on behind a difference. Behind one that is not harmless nothing is compared then. Nil: it ends the stream.
	pass func(d *difference) bool

	sent        []*window // of the episode so far, for a case
	discoveries []discovery
	ends        [2][]int
	pairs       uint64
	windows     uint64
	// tainted: the oracle ran a writing command that the target did not. What follows proves nothing.
	tainted  bool
	lockstep bool
}

// send writes a window to both sides.
func (p *session) send(w *window) error {
	p.sent = append(p.sent, w)
	p.windows++
	p.pairs += uint64(w.len())
	out := w.buf
	if w.mode == modeMark {
		out = resp.AppendCommandStrings(slices.Clip(out), "PING", string(p.markText()))
	}
	if p.lockstep && w.mode == modeCount && w.len() > 0 {
		out = w.bytes(0)
	}
	for _, s := range p.bed.sides {
		c, err := s.conn(w.conn)
		if err != nil {
			return err
		}
		if w.mode != modeAwait {
			c.Begin()
		}
		if len(out) > 0 {
			if err := c.Write(out); err != nil && !peerClosed(err) {
				return err // reading says what a broken connection means
			}
		}
	}
	return nil
}

// markText is the word of the present window's mark.
func (p *session) markText() []byte {
	return strconv.AppendInt([]byte("mark:"), int64(len(p.sent)), 10)
}

// receive reads what came back for the window sent last, and compares. A nil difference means that all is equal.
func (p *session) receive(ctx context.Context) (*difference, error) {
	w := p.sent[len(p.sent)-1]
	switch {
	case w.mode == modeSend:
		waits, err := p.settle(ctx)
		w.blocked = waits == [2]bool{true, true}
		return nil, err
	case w.mode == modeCount && w.len() == 0:
		return nil, nil
	case p.lockstep && w.mode == modeCount:
		for i := range w.ends {
			if i > 0 {
				for _, s := range p.bed.sides {
					s.conns[w.conn].Begin()
					if err := s.conns[w.conn].Write(w.bytes(i)); err != nil && !peerClosed(err) {
						return nil, err
					}
				}
			}
			if d, err := p.compare(ctx, w, i, 1, nil); d != nil || err != nil {
				return d, err
			}
		}
		return nil, nil
	case w.mode == modeMark:
		return p.compare(ctx, w, 0, 0, append(p.markText(), '\r', '\n'))
	case w.mode == modeAwait:
		return p.await(ctx, w)
	}
	return p.compare(ctx, w, 0, w.len(), nil)
}

// compare reads n replies to the commands of w from first on, or all up to the mark.
func (p *session) compare(ctx context.Context, w *window, first, n int, mark []byte) (*difference, error) {
	oc, tc := p.bed.sides[oracleSide].conns[w.conn], p.bed.sides[targetSide].conns[w.conn]
	if w.waits && (n != 1 || p.coverage.cat.blocks(p.idOf(w, first))) {
		defer p.bed.keepAwake()()
	}
	var raw [2][]byte
	var errs [2]error
	raw[targetSide], p.ends[targetSide], errs[targetSide] = tc.Frames(n, mark, p.ends[targetSide][:0])
	if errs[targetSide] == nil && oc.Same(raw[targetSide]) {
		p.recordAll(w, first, raw[targetSide], p.ends[targetSide])
		return nil, nil
	}
	if errs[targetSide] != nil {
		// The target may have used up the time of both.
		if err := oc.Wait(replyTimeout); err != nil {
			return nil, err
		}
	}
	raw[oracleSide], p.ends[oracleSide], errs[oracleSide] = oc.Frames(n, mark, p.ends[oracleSide][:0])
	return p.compareFrames(ctx, w, first, raw, errs)
}

// idOf is the command that reply i of a window answers.
func (p *session) idOf(w *window, i int) uint16 {
	if w.mode == modeAwait {
		for k := len(p.sent) - 2; k >= 0; k-- {
			if p.sent[k].mode == modeSend {
				return p.sent[k].ids[0]
			}
		}
	}
	if i < len(w.ids) {
		return w.ids[i]
	}
	return noCommand
}

// markedID is the command that a reply in a marked window answers, as far as that matters: confirmations come in any
// number, but only HELLO's answer differs from side to side.
func (p *session) markedID(frame []byte) uint16 {
	if bytes.Contains(frame, []byte("\r\nserver\r\n")) {
		return p.coverage.cat.byName["hello"].id
	}
	return p.coverage.cat.byName["ping"].id
}

// recordAll tells the tally of replies that are equal.
func (p *session) recordAll(w *window, first int, raw []byte, ends []int) {
	from, i := 0, first
	for _, end := range ends {
		frame := raw[from:end]
		from = end
		if frame[0] == byte(resp.Push) {
			continue
		}
		id := p.idOf(w, i)
		if w.mode == modeMark {
			id = noCommand
		}
		i++
		p.coverage.queued(w.conn, id, frame)
		if p.coverage.record(id, frame) {
			p.discovered(w, i-1, id, frame)
		}
	}
}

// discovered notes that command i of the window sent last reached something new in the episode.
func (p *session) discovered(w *window, i int, id uint16, frame []byte) {
	if p.gen == nil {
		return
	}
	p.gen.reached(id)
	if w.mode == modeCount && i < w.len() {
		p.discoveries = append(p.discoveries, discovery{len(p.sent) - 1, i, p.coverage.pair(id, frame)})
	}
}

// compareFrames looks at a window whose bytes differ, reply by reply.
func (p *session) compareFrames(ctx context.Context, w *window, first int, raw [2][]byte, errs [2]error) (*difference, error) {
	fold := [2]folder{p.bed.sides[oracleSide].fold, p.bed.sides[targetSide].fold}
	from := [2]int{}
	i := first
	if w.mode == modeMark {
		for s := range raw {
			raw[s], p.ends[s] = inChannelOrder(raw[s], p.ends[s])
		}
	}
	for k := 0; ; k++ {
		var frame [2][]byte
		for s := range frame {
			if k < len(p.ends[s]) {
				frame[s] = raw[s][from[s]:p.ends[s][k]]
				from[s] = p.ends[s][k]
			}
		}
		if frame[oracleSide] == nil && frame[targetSide] == nil {
			return p.explainErrors(ctx, w, i, errs)
		}
		if frame[oracleSide] == nil || frame[targetSide] == nil {
			if errs[oracleSide] != nil || errs[targetSide] != nil {
				return p.explainErrors(ctx, w, i, errs)
			}
			return p.differs(w, i, nil, frame, fold), nil
		}
		id := p.idOf(w, i)
		if w.mode == modeMark {
			id = p.markedID(frame[oracleSide])
		}
		if !bytes.Equal(frame[oracleSide], frame[targetSide]) {
			var c *command
			if id != noCommand {
				c = &p.coverage.cat.all[id]
			}
			switch compareReplies(c, frame[oracleSide], frame[targetSide], fold, p.coverage.queue[w.conn]) {
			case outcomeDiffers:
				d := p.differs(w, i, c, frame, fold)
				if p.pass == nil || !p.pass(d) {
					return d, nil
				}
				if p.tainted = p.tainted || !d.harmless; p.tainted {
					return nil, nil
				}
			case outcomeNotRun:
				if p.tainted = p.tainted || dataDiverged(c, frame[targetSide], p.coverage.queue[w.conn]); p.tainted {
					return nil, nil // what follows in the window proves nothing either
				}
			}
		}
		if frame[targetSide][0] != byte(resp.Push) {
			p.coverage.queued(w.conn, id, frame[targetSide])
			if p.coverage.record(id, frame[targetSide]) {
				p.discovered(w, i, id, frame[targetSide])
			}
			i++
		}
	}
}

// dataDiverged reports whether a command may have changed something on the oracle that the target did not run: c itself, or where that is
// EXEC, what the target refuses of its queue.
func dataDiverged(c *command, target []byte, queue []*command) bool {
	changes := func(c *command) bool { return c == nil || c.write || c.handling.scene }
	if c == nil || c.Name != "exec" {
		return changes(c)
	}
	v, _, err := resp.Parse(target)
	if err != nil || len(v.Elems) != len(queue) {
		return true
	}
	for i, q := range queue {
		if notExecuted(v.Elems[i]) && changes(q) {
			return true
		}
	}
	return false
}

// differs makes the difference of a reply pair. c is the command that is answered, nil if it is none of the table.
func (p *session) differs(w *window, i int, c *command, frame [2][]byte, fold [2]folder) *difference {
	d := &difference{window: len(p.sent) - 1, command: i, id: p.idOf(w, i), what: p.nameOf(w, i)}
	var values [2]resp.Value
	whole := true
	for s := range frame {
		if frame[s] == nil {
			d.answers[s], whole = "nothing", false
			continue
		}
		v, _, err := resp.Parse(frame[s])
		if err != nil {
			d.answers[s], whole = "malformed reply", false
			continue
		}
		values[s] = v
		d.answers[s] = p.answer(d.id, v, fold[s])
	}
	d.harmless = whole && harmless(c, values[oracleSide], values[targetSide], p.coverage.queue[w.conn])
	p.blameQueued(d, w, values, fold)
	return d
}

// blameQueued names the command of a transaction whose part of EXEC's answer differs, as package cause does: as it is named outside
// of one, so that the stream is shortened to the command alone if that shows the same.
func (p *session) blameQueued(d *difference, w *window, values [2]resp.Value, fold [2]folder) {
	queue := p.coverage.queue[w.conn]
	o, t := values[oracleSide].Elems, values[targetSide].Elems
	if d.what != "exec" || len(o) != len(queue) || len(t) != len(queue) {
		return
	}
	for i, c := range queue {
		if c == nil || o[i].Equal(t[i]) || compareValues(c, o[i], t[i], fold, nil) != outcomeDiffers {
			continue
		}
		d.what, d.id = c.name(), c.id
		d.answers = [2]string{p.answer(c.id, o[i], fold[oracleSide]), p.answer(c.id, t[i], fold[targetSide])}
		return
	}
}

// answer is a reply as people see it, folded and masked.
func (p *session) answer(id uint16, v resp.Value, fold folder) string {
	kind := ""
	if id != noCommand {
		kind = p.coverage.cat.all[id].kind()
	}
	return strings.Join(canonical(kind, v, fold), "\n")
}

func (p *session) nameOf(w *window, i int) string {
	if id := p.idOf(w, i); id != noCommand {
		return p.coverage.cat.all[id].name()
	}
	if i < w.len() {
		return "unknown command"
	}
	return "mark"
}

// explainErrors says what it means that a side ended or stopped answering.
func (p *session) explainErrors(ctx context.Context, w *window, i int, errs [2]error) (*difference, error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if errs[oracleSide] == nil && errs[targetSide] == nil {
		return nil, nil
	}
	d := &difference{window: len(p.sent) - 1, command: i, id: p.idOf(w, i), what: p.nameOf(w, i)}
	for s, err := range errs {
		d.answers[s] = "a reply"
		if err == nil {
			continue
		}
		side := p.bed.sides[s]
		d.side = s
		switch alive := side.alive(); {
		case alive == nil && client.IsTimeout(err):
			d.answers[s] = "nothing"
		case alive == nil:
			d.answers[s] = "closed"
			if _, malformed := errors.AsType[*resp.FormatError](err); malformed {
				d.answers[s] = "malformed reply"
			}
		default:
			d.fault = faultHang
			if errors.Is(alive, client.ErrEnded) {
				// Which command of the window it was is not known; see episode.ops.
				d.fault, d.what = faultCrash, fmt.Sprintf("%s: %s", side.name, failureReason(alive))
				return d, nil
			}
			d.what = fmt.Sprintf("%s: %s: %s", side.name, d.what, failureReason(alive))
			return d, nil
		}
	}
	if d.answers[oracleSide] == d.answers[targetSide] {
		return nil, fmt.Errorf("fuzz/commands: %s: %w: %s: %w", d.what, errBothSilent, d.answers[oracleSide], errs[oracleSide])
	}
	return d, nil
}

// failureReason is why a server is gone or silent, in one line: where it crashed, if it says so.
func failureReason(alive error) string {
	if at := cause.Crash(alive.Error()); at != "" {
		return at
	}
	return oneLine(alive.Error())
}

var errBothSilent = errors.New("both sides alike") // neither answers

// alive asks on connections of its own whether the server still answers.
func (s *side) alive() error { return client.Health(context.Background(), s.node) }

// peerClosed reports whether a write failed because the other end is closed.
func peerClosed(err error) bool { return err != nil && !client.IsTimeout(err) }

// await reads what a command that may have blocked got. A client that still waits, although everything sent since
// has been executed, is hung up on.
func (p *session) await(ctx context.Context, w *window) (*difference, error) {
	waits, err := p.settle(ctx)
	if err != nil {
		return nil, err
	}
	if waits == [2]bool{} {
		return p.compare(ctx, w, 0, 1, nil)
	}
	d := &difference{window: len(p.sent) - 1, id: p.idOf(w, 0), what: p.nameOf(w, 0)}
	for i, s := range p.bed.sides {
		d.answers[i] = "waits"
		if !waits[i] {
			raw, _, err := s.conns[connBlock].Frames(1, nil, nil)
			if err != nil {
				return nil, err
			}
			v, _, err := resp.Parse(raw)
			if err != nil {
				return nil, err
			}
			d.answers[i] = p.answer(d.id, v, s.fold)
		}
		s.conns[connBlock].Close()
		s.conns[connBlock] = nil
	}
	if waits[oracleSide] == waits[targetSide] {
		return nil, nil
	}
	return d, nil
}

// settle waits until the command just sent has been answered, or its client is blocked, on both sides.
func (p *session) settle(ctx context.Context) (waits [2]bool, err error) {
	for i, s := range p.bed.sides {
		c := s.conns[connBlock]
		if c == nil {
			return waits, nil
		}
		for deadline := time.Now().Add(replyTimeout); !c.Waiting(); {
			v, err := s.probe.Do("INFO", "clients")
			if err != nil {
				return waits, nil //nolint:nilerr // the next question says what that means
			}
			if !strings.Contains(string(v.Str), "blocked_clients:0\r") {
				waits[i] = !c.Waiting()
				break
			}
			if ctx.Err() != nil || time.Now().After(deadline) {
				return waits, errors.Join(ctx.Err(), c.Wait(0))
			}
		}
		if err := c.Wait(replyTimeout); err != nil {
			return waits, err
		}
	}
	return waits, nil
}
