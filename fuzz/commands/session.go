package commands

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// session sends windows to both sides of a testbed and compares the replies.
type session struct {
	bed      *testbed
	coverage *coverage
	// gen is notified of new coverage. It may be nil.
	gen *generator
	// pass reports whether to continue after a difference. Nothing is compared after one that is not harmless. If pass is nil, every
	// difference ends the stream.
	pass     func(d *difference) bool
	lockstep bool

	sent        []*window
	discoveries []discovery
	ends        [2][]int // where each side's replies to the last window end
	dialErrs    [2]error // why the last window could not be sent
	pairs       uint64   // commands sent
	windows     uint64
	masked      uint64 // replies that differ and are equal under a mask
	// unread is the number of commands of the last window whose replies have not been compared.
	unread int
	// tainted is set once the sides may hold different data. Nothing that follows proves anything.
	tainted bool
}

// compared returns the number of commands whose replies were compared.
func (p *session) compared() uint64 { return p.pairs - uint64(max(0, p.unread)) }

// send writes a window to both sides. receive reports what went wrong.
func (p *session) send(w *window) {
	p.sent = append(p.sent, w)
	p.windows++
	p.pairs += uint64(w.len())
	p.unread = w.len()
	out := w.buf
	if w.mode == modeMark {
		out = resp.AppendCommandStrings(slices.Clip(out), "PING", string(p.markText()))
	}
	if p.lockstep && w.mode == modeCount && w.len() > 0 {
		out = w.bytes(0)
	}
	for i, s := range p.bed.sides {
		c, err := s.conn(w.conn)
		if p.dialErrs[i] = err; err != nil {
			continue
		}
		if w.mode != modeAwait {
			c.Begin()
		}
		if len(out) > 0 {
			_ = c.Write(out) // the read fails too
		}
	}
}

// markText returns the argument of the PING that ends the current window.
func (p *session) markText() []byte {
	return strconv.AppendInt([]byte("mark:"), int64(len(p.sent)), 10)
}

// receive reads and compares the replies to the last window. It returns nil if there is no difference to stop at.
func (p *session) receive(ctx context.Context) (*difference, error) {
	w := p.sent[len(p.sent)-1]
	switch {
	case p.dialErrs != [2]error{}:
		return p.explainErrors(ctx, w, 0, p.dialErrs)
	case w.mode == modeSend:
		waits, errs := p.settle()
		w.blocked = waits == [2]bool{true, true}
		return p.explainErrors(ctx, w, 0, errs)
	case w.mode == modeCount && w.len() == 0:
		return nil, nil
	case p.lockstep && w.mode == modeCount:
		for i := range w.ends {
			if i > 0 {
				for _, s := range p.bed.sides {
					s.conns[w.conn].Begin()
					_ = s.conns[w.conn].Write(w.bytes(i)) // the read fails too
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

// compare reads and compares n replies to the commands of w from first on, or all replies up to the mark.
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
		_ = oc.Wait(replyTimeout) // the target may have used up the time of both; if this fails, the read does too
	}
	raw[oracleSide], p.ends[oracleSide], errs[oracleSide] = oc.Frames(n, mark, p.ends[oracleSide][:0])
	return p.compareFrames(ctx, w, first, raw, errs)
}

// idOf returns the command that reply i of a window answers.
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

// markedID returns the command whose masks apply to a reply in a marked window. Replies cannot be matched with commands there, but only
// that of HELLO needs masks.
func (p *session) markedID(frame []byte) uint16 {
	if bytes.Contains(frame, []byte("\r\nserver\r\n")) {
		return p.coverage.cat.byName["hello"].id
	}
	return p.coverage.cat.byName["ping"].id
}

// recordAll adds replies that are equal to the coverage.
func (p *session) recordAll(w *window, first int, raw []byte, ends []int) {
	i := first
	for k := range ends {
		frame := frameAt(raw, ends, k)
		if frame[0] == byte(resp.Push) {
			continue
		}
		id := p.idOf(w, i)
		if w.mode == modeMark {
			id = noCommand
		}
		p.record(w, i, id, frame)
		i++
	}
}

// record adds the reply to command i of the last window to the coverage.
func (p *session) record(w *window, i int, id uint16, frame []byte) {
	p.unread--
	p.coverage.queued(w.conn, id, frame)
	if !p.coverage.record(id, frame) || p.gen == nil {
		return
	}
	p.gen.reached(id)
	if w.mode == modeCount && i < w.len() {
		p.discoveries = append(p.discoveries, discovery{len(p.sent) - 1, i, p.coverage.pair(id, frame)})
	}
}

// compareFrames compares a window whose bytes differ, reply by reply.
func (p *session) compareFrames(ctx context.Context, w *window, first int, raw [2][]byte, errs [2]error) (*difference, error) {
	fold := p.bed.folders()
	i := first
	if w.mode == modeMark {
		for s := range raw {
			raw[s], p.ends[s] = inChannelOrder(raw[s], p.ends[s])
		}
	}
	for k := 0; ; k++ {
		frame := p.frames(raw, k)
		if frame[oracleSide] == nil || frame[targetSide] == nil {
			if frame[oracleSide] == nil && frame[targetSide] == nil || errs != [2]error{} {
				return p.explainErrors(ctx, w, i, errs)
			}
			return p.differs(w, i, nil, frame), nil
		}
		if w.conn == connEvents && !bytes.Equal(frame[oracleSide], frame[targetSide]) && errs == [2]error{} {
			if d := p.eventDiffers(w, frame); p.pass == nil || !p.pass(d) {
				return d, nil
			}
			return nil, nil // the events that follow are out of step
		}
		id := p.idOf(w, i)
		if w.mode == modeMark {
			id = p.markedID(frame[oracleSide])
		}
		if !bytes.Equal(frame[oracleSide], frame[targetSide]) {
			c := p.coverage.cat.byID(id)
			if sameReplies(c, frame[oracleSide], frame[targetSide], fold, p.coverage.queue[w.conn]) {
				p.masked++
			} else if d := p.differs(w, i, c, frame); p.pass == nil || !p.pass(d) {
				return d, nil
			} else if !d.harmless {
				p.tainted = true
				return nil, nil
			}
		}
		if frame[targetSide][0] != byte(resp.Push) {
			p.record(w, i, id, frame[targetSide])
			i++
		}
	}
}

// frames returns the k-th reply of each side, or nil for a side that has sent fewer.
func (p *session) frames(raw [2][]byte, k int) [2][]byte {
	return [2][]byte{frameAt(raw[0], p.ends[0], k), frameAt(raw[1], p.ends[1], k)}
}

// differs returns the difference between two replies to c, which is nil for an unknown command.
func (p *session) differs(w *window, i int, c *command, frame [2][]byte) *difference {
	d := p.differenceAt(w, i)
	if w.mode == modeCount && i < w.len() {
		d.argv = w.argv(i)
	}
	values, complete := p.setAnswers(d, frame)
	d.harmless = complete && harmless(c, values[oracleSide], values[targetSide], p.coverage.queue[w.conn])
	p.blameQueued(d, w, values)
	return d
}

// setAnswers gives d the text of two replies, and returns their values. complete is false if one is missing or malformed.
func (p *session) setAnswers(d *difference, frame [2][]byte) (values [2]resp.Value, complete bool) {
	complete = true
	for i, s := range p.bed.sides {
		switch v, _, err := resp.Parse(frame[i]); {
		case frame[i] == nil:
			d.answers[i], complete = "nothing", false
		case err != nil:
			d.answers[i], complete = "malformed reply", false
		default:
			values[i], d.answers[i] = v, p.answer(d.id, v, s.fold)
		}
	}
	return values, complete
}

// eventDiffers returns the difference between two keyspace notifications, one of which may be the mark. It is named after the event.
func (p *session) eventDiffers(w *window, frame [2][]byte) *difference {
	d := p.differs(w, 0, nil, frame)
	d.harmless = true
	for _, f := range frame {
		if v, _, err := resp.Parse(f); err == nil && len(v.Elems) == 4 {
			event := v.Elems[3].Str
			if channel, ok := bytes.CutPrefix(v.Elems[2].Str, []byte("__keyevent@0__:")); ok {
				event = channel
			}
			d.what = "event " + oneWord(string(event))
			break
		}
	}
	return d
}

// blameQueued renames a difference in EXEC after the queued command whose reply differs, as package cause does. The stream can then shrink
// to that command alone.
func (p *session) blameQueued(d *difference, w *window, values [2]resp.Value) {
	queue, fold := p.coverage.queue[w.conn], p.bed.folders()
	o, t := values[oracleSide].Elems, values[targetSide].Elems
	if d.what != "exec" || len(o) != len(queue) || len(t) != len(queue) {
		return
	}
	for i, c := range queue {
		if c == nil || o[i].Equal(t[i]) || sameValues(c, o[i], t[i], fold, nil) {
			continue
		}
		d.what, d.id, d.argv = c.name(), c.id, c.words
		d.answers = [2]string{p.answer(c.id, o[i], fold[oracleSide]), p.answer(c.id, t[i], fold[targetSide])}
		return
	}
}

// answer returns the canonical text of a reply.
func (p *session) answer(id uint16, v resp.Value, fold folder) string {
	kind := ""
	if id != noCommand {
		kind = p.coverage.cat.all[id].kind()
	}
	return strings.Join(canonical(kind, v, fold), "\n")
}

// differenceAt returns a difference, without answers, in reply i of the last window.
func (p *session) differenceAt(w *window, i int) *difference {
	d := &difference{window: len(p.sent) - 1, command: i, id: p.idOf(w, i), what: "mark"}
	if c := p.coverage.cat.byID(d.id); c != nil {
		d.what = c.name()
	} else if i < w.len() {
		d.what = "unknown command"
	}
	return d
}

// explainErrors returns the difference that errors in reading reply i of a window stand for. It is nil if there are none.
func (p *session) explainErrors(ctx context.Context, w *window, i int, errs [2]error) (*difference, error) {
	if errs == [2]error{} {
		return nil, nil
	}
	return p.bed.explain(ctx, p.differenceAt(w, i), errs)
}
