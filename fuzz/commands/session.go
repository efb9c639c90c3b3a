package commands

import (
	"bytes"
	"context"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// session sends windows to both sides of a testbed and compares the replies.
type session struct {
	bed      *testbed
	coverage *coverage
	// gen is notified of new coverage. It may be nil.
	gen *cmdgen.Generator
	// pass reports whether to continue after a difference. Nothing is compared after a difference that is not harmless. If pass is nil, every
	// difference ends the stream.
	pass     func(d *difference) bool
	lockstep bool

	sent        []*cmdgen.Window
	discoveries []discovery
	ends        [2][]int // where each side's replies to the last window end
	dialErrs    [2]error // why the last window could not be sent
	pairs       uint64   // commands sent
	windows     uint64
	masked      uint64 // replies that differ and are equal under a mask
	facts       outcome.Tally
	// unread is the number of commands of the last window whose replies have not been compared.
	unread int
	// tainted is set once the sides may hold different data. Nothing that follows proves anything.
	tainted bool
}

// compared returns the number of commands whose replies were compared.
func (p *session) compared() uint64 { return p.pairs - uint64(max(0, p.unread)) }

// send writes a window to both sides. receive reports what went wrong.
func (p *session) send(w *cmdgen.Window) {
	p.sent = append(p.sent, w)
	p.windows++
	p.pairs += uint64(w.Len())
	p.unread = w.Len()
	p.exchangeOf(w).send(w)
}

// receive reads and compares the replies to the last window. It returns nil if there is no difference to stop at.
func (p *session) receive(ctx context.Context) (*difference, error) {
	w := p.sent[len(p.sent)-1]
	if p.dialErrs != [2]error{} {
		return p.explainErrors(ctx, w, 0, p.dialErrs)
	}
	return p.exchangeOf(w).receive(ctx, w)
}

// write begins a request on the window's connection to each side.
func (p *session) write(w *cmdgen.Window, out []byte) {
	for i, s := range p.bed.sides {
		c, err := s.conn(w.Conn)
		p.dialErrs[i] = err
		if err != nil {
			continue
		}
		c.Begin()
		if len(out) > 0 {
			_ = c.Write(out) // the read fails too
		}
	}
}

// headStart is how long only the target is read, because comparing the oracle's bytes with its replies is faster than parsing them. After
// that both are read at once. Otherwise a campaign that ends while both are silent would see only the target stall.
const headStart = 50 * time.Millisecond

// read reads n replies from each side, or all replies up to the mark. If both have sent the same bytes, it may return only the target's.
func (p *session) read(w *cmdgen.Window, n int, mark []byte) (raw [2][]byte, errs [2]error, same bool) {
	oc, tc := p.bed.sides[oracleSide].conns[w.Conn], p.bed.sides[targetSide].conns[w.Conn]
	oracleRead := make(chan struct{})
	readOracle := func() {
		defer close(oracleRead)
		raw[oracleSide], p.ends[oracleSide], errs[oracleSide] = oc.Frames(n, mark, p.ends[oracleSide][:0])
	}
	concurrently := time.AfterFunc(headStart, readOracle)
	raw[targetSide], p.ends[targetSide], errs[targetSide] = tc.Frames(n, mark, p.ends[targetSide][:0])
	switch {
	case !concurrently.Stop():
		<-oracleRead
	case errs[targetSide] == nil && oc.Same(raw[targetSide]):
		return raw, errs, true
	default:
		readOracle()
	}
	if w.Waits && client.IsTimeout(errs[oracleSide]) {
		p.bed.sides[oracleSide].stallsBehindBlock = true
	}
	return raw, errs, false
}

// commandOf returns the command whose masks apply to reply i of a window.
type commandOf func(i int, frame []byte) uint16

// compare reads and compares n replies to the commands of w from first on.
func (p *session) compare(ctx context.Context, w *cmdgen.Window, first, n int) (*difference, error) {
	if w.Waits && (n != 1 || p.coverage.cat.Blocks(p.idOf(w, first))) {
		defer p.bed.keepAwake(w.Conn)()
	}
	raw, errs, same := p.read(w, n, nil)
	if same {
		p.recordAll(w, first, raw[targetSide])
		return nil, nil
	}
	byPosition := func(i int, _ []byte) uint16 { return p.idOf(w, i) }
	return p.compareFrames(ctx, w, first, raw, errs, byPosition)
}

// recordAll adds replies that are equal to the coverage.
func (p *session) recordAll(w *cmdgen.Window, first int, raw []byte) {
	i, ends := first, p.ends[targetSide]
	for k := range ends {
		frame := cmdgen.FrameAt(raw, ends, k)
		if frame[0] == byte(resp.Push) {
			continue
		}
		p.record(w, i, frame)
		i++
	}
}

// record adds reply i of the last window to the coverage. Coverage steers the generator, so it must not depend on whether the window was
// compared as bytes or reply by reply: the target's speed decides that.
func (p *session) record(w *cmdgen.Window, i int, frame []byte) {
	id := p.idOf(w, i)
	if w.Mode == cmdgen.ModeMark {
		id = cmdgen.NoCommand
	}
	p.unread--
	p.coverage.queued(w.Conn, id, frame)
	if !p.coverage.record(id, frame) || p.gen == nil {
		return
	}
	p.gen.Reached(id)
	if answersCommand(w, i) {
		p.discoveries = append(p.discoveries, discovery{len(p.sent) - 1, i, p.coverage.pair(id, frame)})
	}
}

// compareFrames compares a window reply by reply, if its bytes differ or the target was late.
func (p *session) compareFrames(
	ctx context.Context, w *cmdgen.Window, first int, raw [2][]byte, errs [2]error, command commandOf,
) (*difference, error) {
	fold := p.bed.folders()
	i := first
	for k := 0; ; k++ {
		frame := p.frames(raw, k)
		if frame[oracleSide] == nil || frame[targetSide] == nil {
			if frame[oracleSide] == nil && frame[targetSide] == nil || errs != [2]error{} {
				return p.explainErrors(ctx, w, i, errs)
			}
			return p.differs(w, i, nil, frame), nil
		}
		if w.Conn == cmdgen.ConnEvents && !bytes.Equal(frame[oracleSide], frame[targetSide]) && errs == [2]error{} {
			if d := p.eventDiffers(w, frame); p.pass == nil || !p.pass(d) {
				return d, nil
			}
			return nil, nil // the events that follow are out of step
		}
		if !bytes.Equal(frame[oracleSide], frame[targetSide]) {
			c := p.coverage.cat.ByID(command(i, frame[oracleSide]))
			if sameReplies(c, frame[oracleSide], frame[targetSide], fold, p.coverage.queue[w.Conn]) {
				p.masked++
			} else if d := p.differs(w, i, c, frame); p.pass == nil || !p.pass(d) {
				return d, nil
			} else if !d.harmless {
				p.tainted = true
				return nil, nil
			}
		}
		if frame[targetSide][0] != byte(resp.Push) {
			p.record(w, i, frame[targetSide])
			i++
		}
	}
}

// frames returns the k-th reply of each side, or nil for a side that has sent fewer.
func (p *session) frames(raw [2][]byte, k int) [2][]byte {
	return [2][]byte{cmdgen.FrameAt(raw[0], p.ends[0], k), cmdgen.FrameAt(raw[1], p.ends[1], k)}
}

// differs returns the difference between two replies to c, which is nil for an unknown command.
func (p *session) differs(w *cmdgen.Window, i int, c *cmdgen.Command, frame [2][]byte) *difference {
	d := p.differenceAt(w, i)
	if answersCommand(w, i) {
		d.argv = w.Argv(i)
	}
	values, complete := p.setAnswers(d, frame)
	d.harmless = complete && harmless(c, values[oracleSide], values[targetSide], p.coverage.queue[w.Conn])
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
func (p *session) eventDiffers(w *cmdgen.Window, frame [2][]byte) *difference {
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
func (p *session) blameQueued(d *difference, w *cmdgen.Window, values [2]resp.Value) {
	queue, fold := p.coverage.queue[w.Conn], p.bed.folders()
	o, t := values[oracleSide].Elems, values[targetSide].Elems
	if d.what != "exec" || len(o) != len(queue) || len(t) != len(queue) {
		return
	}
	for i, c := range queue {
		if c == nil || o[i].Equal(t[i]) || sameValues(c, o[i], t[i], fold, nil) {
			continue
		}
		d.what, d.id, d.argv = c.LowerName(), c.ID, c.Words
		d.answers = [2]string{p.answer(c.ID, o[i], fold[oracleSide]), p.answer(c.ID, t[i], fold[targetSide])}
		return
	}
}

// answer returns the canonical text of a reply.
func (p *session) answer(id uint16, v resp.Value, fold folder) string {
	kind := ""
	if id != cmdgen.NoCommand {
		kind = p.coverage.cat.All[id].MaskName()
	}
	return strings.Join(canonical(kind, v, fold), "\n")
}

// differenceAt returns a difference, without answers, in reply i of the last window.
func (p *session) differenceAt(w *cmdgen.Window, i int) *difference {
	d := &difference{window: len(p.sent) - 1, command: i, id: p.idOf(w, i), what: "mark", behindBlock: w.Waits}
	if c := p.coverage.cat.ByID(d.id); c != nil {
		d.what = c.LowerName()
	} else if i < w.Len() {
		d.what = "unknown command"
	}
	return d
}

// explainErrors returns the difference that errors in reading reply i of a window stand for. It is nil if there are none.
func (p *session) explainErrors(ctx context.Context, w *cmdgen.Window, i int, errs [2]error) (*difference, error) {
	if errs == [2]error{} {
		return nil, nil
	}
	return p.bed.explain(ctx, p.differenceAt(w, i), errs)
}
