package capture

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// segment is the payload of one TCP packet.
type segment struct {
	stream *stream
	at     time.Time
	seq    int64 // the sequence number of its first byte, extended so that it does not wrap
	data   []byte
	note   string
	// order counts the packets of the file.
	order int
}

func (s *segment) end() int64 { return s.seq + int64(len(s.data)) }

// stream is one direction of a connection. It is split into frames if it is a cluster-bus link, and otherwise into its segments.
type stream struct {
	flow
	emit   func(Message)
	opened bool  // the file has its SYN
	latest int64 // the sequence number after the segment that was captured last, or after the SYN
	known  bool  // latest is set
	closed bool

	// waiting holds the segments that are not yet read, by sequence number. They may overlap and have gaps.
	waiting []*segment
	last    *segment // the segment that was read last; nil before the first
	isBus   bool
	state   state
	skip    int    // in the state skipping, the bytes up to the next frame
	partial []byte // the bytes of a frame so far
	note    string // of the segment in which partial began
}

// state says what the next bytes of a stream are.
type state uint8

const (
	lost     state = iota // unknown, at the start and after a gap
	skipping              // the rest of a frame whose beginning is missing
	framing               // frames
	unframed              // anything else
)

// extend converts a 32-bit sequence number to 64 bits, relative to the latest one.
func (s *stream) extend(seq uint32) int64 {
	if !s.known {
		return int64(seq)
	}
	return s.latest + int64(int32(seq-uint32(s.latest)))
}

func (s *stream) add(seg *segment) {
	i, _ := slices.BinarySearchFunc(s.waiting, seg.seq+1, func(w *segment, seq int64) int { return cmp.Compare(w.seq, seq) })
	s.waiting = slices.Insert(s.waiting, i, seg)
	s.latest, s.known = seg.end(), true
}

// readThrough reads the waiting segments that start at or before seq.
func (s *stream) readThrough(seq int64) {
	for len(s.waiting) > 0 && s.waiting[0].seq <= seq {
		if s.last == nil {
			s.isBus = s.carriesFrames()
		} else if missing := s.waiting[0].seq - s.last.end(); missing > 0 && s.state != lost {
			s.interrupt(gap(missing))
		}
		seg := s.waiting[0]
		s.waiting[0], s.waiting = nil, s.waiting[1:]
		data := seg.data
		if s.last != nil {
			if seg.end() <= s.last.end() {
				continue
			}
			data = data[max(0, s.last.end()-seg.seq):]
		}
		s.last = seg
		s.read(data)
	}
	if s.closed {
		s.close()
	}
}

func gap(missing int64) error {
	return fmt.Errorf("the next %d bytes are missing from the capture", missing)
}

// lookahead is how many waiting bytes are searched for the start of a frame.
const lookahead = 256 << 10

// run appends to data the waiting segments that follow the sequence number end without a gap, and returns the other segments.
func run(data []byte, end int64, waiting []*segment) ([]byte, []*segment) {
	for ; len(waiting) > 0 && waiting[0].seq <= end && len(data) < lookahead; waiting = waiting[1:] {
		if seg := waiting[0]; seg.end() > end {
			data, end = append(data, seg.data[end-seg.seq:]...), seg.end()
		}
	}
	return data, waiting
}

// carriesFrames reports whether a stream of which nothing has been read is a cluster-bus link.
func (s *stream) carriesFrames() bool {
	data, rest := run(nil, s.waiting[0].seq, s.waiting)
	if starts := startsFrame(data); starts || s.opened {
		return starts
	}
	for searched := len(data); firstFrame(data) == len(data); searched += len(data) { // the capture started after the link was opened
		if len(rest) == 0 || searched >= lookahead {
			return false
		}
		data, rest = run(nil, rest[0].seq, rest)
	}
	return true
}

// read takes the new bytes of the segment s.last.
func (s *stream) read(data []byte) {
	if s.state == lost && !s.isBus {
		s.state = unframed
	}
	for len(data) > 0 && s.state != unframed {
		data = s.frame(data)
	}
	var missing error
	if len(s.waiting) > 0 && s.waiting[0].seq > s.last.end() {
		missing = gap(s.waiting[0].seq - s.last.end())
	}
	switch {
	case len(data) > 0:
		if missing != nil {
			s.state = lost
		}
		s.send(s.last.note, data, false, missing)
	case missing != nil:
		s.interrupt(missing)
	}
}

// frame adds bytes to the current frame, and returns those that follow it.
func (s *stream) frame(data []byte) (rest []byte) {
	if len(s.partial) == 0 {
		s.note = s.last.note
	}
	if s.state == lost {
		ahead, _ := run(slices.Clip(data), s.last.end(), s.waiting)
		s.state, s.skip = skipping, firstFrame(ahead)
		if s.skip == 0 {
			s.state = framing
		}
	}
	if s.state == skipping {
		n := min(s.skip, len(data))
		s.partial, s.skip = append(s.partial, data[:n]...), s.skip-n
		if s.skip == 0 {
			s.flush(ErrLeftOut)
			s.state = lost
		}
		return data[n:]
	}
	if len(s.partial) > 0 {
		data = append(s.partial, data...)
	}
	n, err := guard.FrameLen(bus.AnyFrameLen, data)
	switch {
	case err != nil: // a node would close the link here, so the rest is not framed
		s.partial, s.state = data, unframed
		s.flush(err)
	case n == 0 || n > len(data):
		s.partial = data
	default:
		s.partial, rest = data[:n:n], data[n:]
		s.flush(nil)
	}
	return rest
}

func (s *stream) flush(err error) {
	if len(s.partial) > 0 {
		s.send(s.note, s.partial, true, err)
		s.partial = nil
	}
}

// interrupt ends the current frame at a gap.
func (s *stream) interrupt(err error) {
	switch s.state {
	case skipping:
		s.flush(ErrLeftOut)
	case unframed:
		s.send("", nil, false, err)
	default:
		s.flush(err)
	}
	s.state = lost
}

// close says that no segment will be added. Once all are read, it reports the frame within which the stream ends.
func (s *stream) close() {
	s.closed = true
	if len(s.waiting) == 0 && len(s.partial) > 0 {
		s.interrupt(io.ErrUnexpectedEOF)
	}
}

func (s *stream) send(note string, b []byte, isBus bool, err error) {
	s.emit(Message{At: s.last.at, Side: s.side, From: s.from, To: s.to, Note: note, Bus: isBus, Bytes: b, Err: err})
}

var signature = []byte(bus.Signature)

// startsFrame reports whether b could be the start of a frame.
func startsFrame(b []byte) bool {
	return bytes.HasPrefix(b, signature) || bytes.HasPrefix(signature, b)
}

// firstFrame returns the offset of the first frame in b, or len(b) if there is none. A payload may contain the signature, so it prefers a
// frame that is followed by another or by the end of b.
func firstFrame(b []byte) int {
	if startsFrame(b) {
		return 0
	}
	maybe := len(b)
	for at := 1; at < len(b); at++ {
		i := bytes.Index(b[at:], signature)
		if i < 0 {
			break
		}
		at += i
		n, err := guard.FrameLen(bus.AnyFrameLen, b[at:])
		if err != nil {
			continue
		}
		if n > 0 && at+n <= len(b) && startsFrame(b[at+n:]) {
			return at
		}
		maybe = min(maybe, at)
	}
	return maybe
}

// Cut splits the bytes of one link into cluster-bus packets.
func Cut(b []byte) (messages []Message) {
	if len(b) == 0 {
		return nil
	}
	if firstFrame(b) == len(b) { // no frame: return the bytes with an error
		_, err := guard.FrameLen(bus.AnyFrameLen, b)
		return []Message{{Bus: true, Bytes: b, Err: cmp.Or(err, io.ErrUnexpectedEOF)}}
	}
	s := &stream{emit: func(m Message) { messages = append(messages, m) }, isBus: true, last: &segment{data: b}}
	s.read(b)
	s.close()
	return messages
}
