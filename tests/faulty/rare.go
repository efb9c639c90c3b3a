package faulty

import (
	"bytes"
	"net"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// The faults that are hard to repeat. They apply to the bus too.
const (
	Healthy    Kind = "healthy"
	CrashOnce  Kind = "crashes once"
	CrashLate  Kind = "crashes late"
	Hang       Kind = "hangs"
	Slow       Kind = "answers slowly"
	WrongStart Kind = "is wrong in one start of five"
	WrongRare  Kind = "is wrong once in a thousand answers"
	Drops      Kind = "drops"
	Garbles    Kind = "garbles"
	Delays     Kind = "delays"
)

// delay is longer than any fuzzer waits for a reply.
const delay = 12 * time.Second

// relayReplies passes on one reply at a time, and meddles with the one that has the number Reply.
func (p *proxy) relayReplies(to, from net.Conn) {
	for r := resp.NewReader(from, resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil {
			return
		}
		reply := v.Append(nil)
		if p.requests.Load() > 0 && p.count("replies") == p.Reply {
			p.count(Occurred)
			switch p.Kind {
			case Drops:
				continue
			case Garbles:
				reply = []byte("-ERR garbled\r\n")
			default:
				time.Sleep(delay)
			}
		}
		_, _ = to.Write(reply) // the other direction ends too
	}
}

// countRequests crashes, hangs or slows down at the request that the fault names.
func (p *proxy) countRequests(b []byte) {
	if p.Trigger == "" {
		return
	}
	for range strings.Count(string(b), p.Trigger) {
		switch n := p.requests.Add(1); {
		case p.Kind == CrashOnce && n == 3 && p.count(Occurred) == 1, p.Kind == CrashLate && n == p.Late && p.count(Occurred) == 1:
			panic("the heap is corrupt")
		case p.Kind == Hang && n == 3 && p.count(Occurred) == 1:
			p.frozen.Lock()
		case p.Kind == Slow && n == 3 && p.count(Occurred) == 1:
			p.slow.Store(true)
		}
	}
	if p.slow.Load() && bytes.Contains(b, []byte(p.Trigger)) {
		time.Sleep(delay)
	}
}

// falsify makes answers wrong in place.
func (p *proxy) falsify(b []byte) {
	for rest := b; p.wrong || p.Kind == WrongRare; rest = rest[len(p.From):] {
		at := bytes.Index(rest, []byte(p.From))
		if at < 0 {
			break
		}
		rest = rest[at:]
		if p.Offset < len(rest) && (p.wrong || p.count("answers")%p.Every == 0) {
			copy(rest[p.Offset:], p.To)
			p.count(Occurred)
		}
	}
}
