package commands

import (
	"bytes"
	"context"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// exchange is how a session sends the windows of one mode, and how it reads and compares their replies.
type exchange interface {
	send(w *cmdgen.Window)
	receive(ctx context.Context, w *cmdgen.Window) (*difference, error)
}

func (p *session) exchangeOf(w *cmdgen.Window) exchange {
	switch {
	case w.Mode == cmdgen.ModeMark:
		return untilMark{p}
	case w.Mode == cmdgen.ModeSend:
		return sendBlocking{p}
	case w.Mode == cmdgen.ModeAwait:
		return awaitBlocked{p}
	case p.lockstep && w.Len() > 0:
		return oneByOne{p}
	}
	return pipelined{p}
}

// answersCommand reports whether reply i of a window is known to answer its command i.
func answersCommand(w *cmdgen.Window, i int) bool { return w.Mode == cmdgen.ModeCount && i < w.Len() }

// idOf returns the command that reply i of a window answers.
func (p *session) idOf(w *cmdgen.Window, i int) uint16 {
	if w.Mode == cmdgen.ModeAwait {
		for k := len(p.sent) - 2; k >= 0; k-- {
			if p.sent[k].Mode == cmdgen.ModeSend {
				return p.sent[k].IDs[0]
			}
		}
	}
	if i < len(w.IDs) {
		return w.IDs[i]
	}
	return cmdgen.NoCommand
}

// pipelined sends all commands at once, and reads one reply for each.
type pipelined struct{ *session }

func (p pipelined) send(w *cmdgen.Window) { p.write(w, w.Buf) }

func (p pipelined) receive(ctx context.Context, w *cmdgen.Window) (*difference, error) {
	if w.Len() == 0 {
		return nil, nil
	}
	return p.compare(ctx, w, 0, w.Len())
}

// oneByOne sends each command after the reply to the one before.
type oneByOne struct{ *session }

func (p oneByOne) send(w *cmdgen.Window) { p.write(w, w.Bytes(0)) }

func (p oneByOne) receive(ctx context.Context, w *cmdgen.Window) (*difference, error) {
	for i := range w.Ends {
		if i > 0 {
			for _, s := range p.bed.sides {
				s.conns[w.Conn].Begin()
				_ = s.conns[w.Conn].Write(w.Bytes(i)) // the read fails too
			}
		}
		if d, err := p.compare(ctx, w, i, 1); d != nil || err != nil {
			return d, err
		}
	}
	return nil, nil
}

// untilMark ends the commands with a PING, and reads up to its reply. The replies before that cannot be matched with commands.
type untilMark struct{ *session }

// mark returns the argument of the PING.
func (p untilMark) mark() string { return "mark:" + strconv.Itoa(len(p.sent)) }

func (p untilMark) send(w *cmdgen.Window) {
	p.write(w, resp.AppendCommandStrings(slices.Clip(w.Buf), "PING", p.mark()))
}

func (p untilMark) receive(ctx context.Context, w *cmdgen.Window) (*difference, error) {
	if w.Waits {
		defer p.bed.keepAwake(w.Conn)()
	}
	raw, errs, same := p.read(w, 0, []byte(p.mark()+"\r\n"))
	if same {
		p.recordAll(w, 0, raw[targetSide])
		return nil, nil
	}
	for s := range raw {
		raw[s], p.ends[s] = inChannelOrder(raw[s], p.ends[s])
	}
	return p.compareFrames(ctx, w, 0, raw, errs, p.byContent)
}

// byContent returns the command whose masks apply to a reply. Only the reply to HELLO needs any.
func (p untilMark) byContent(_ int, frame []byte) uint16 {
	if bytes.Contains(frame, []byte("\r\nserver\r\n")) {
		return p.coverage.cat.ByName["hello"].ID
	}
	return p.coverage.cat.ByName["ping"].ID
}
