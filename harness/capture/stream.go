package capture

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// segment is the payload of one TCP packet.
type segment struct {
	at   time.Time
	seq  int64 // the sequence number of its first byte, extended so that it does not wrap
	data []byte
	note string
	// order counts the packets of the file.
	order int
}

// stream is one direction of a connection. Its segments are sorted only once all are read, because captured segments may be duplicated,
// late, truncated or missing.
type stream struct {
	flow
	segments []segment
	opened   bool  // the file has its SYN
	next     int64 // sequence number after the last segment, or after the SYN
	known    bool  // next is set
}

// extend converts a 32-bit sequence number to 64 bits, relative to the last one.
func (s *stream) extend(seq uint32) int64 {
	if !s.known {
		return int64(seq)
	}
	return s.next + int64(int32(seq-uint32(s.next)))
}

func (s *stream) add(seg segment) {
	if len(seg.data) == 0 {
		return
	}
	s.segments = append(s.segments, seg)
	s.next, s.known = seg.seq+int64(len(seg.data)), true
}

// run is a part of a stream without gaps.
type run struct {
	segments []segment
	data     []byte
	missing  int64 // the bytes between it and the next run; 0 for the last
}

func (r *run) gap() error {
	return fmt.Errorf("the next %d bytes are missing from the capture", r.missing)
}

// runs sorts the segments, drops duplicates, and joins them up to each gap.
func (s *stream) runs() []run {
	slices.SortStableFunc(s.segments, func(a, b segment) int { return cmp.Compare(a.seq, b.seq) })
	var out []run
	var next int64
	for i, seg := range s.segments {
		switch ahead := seg.seq - next; {
		case i == 0:
			out = append(out, run{})
		case ahead > 0:
			out[len(out)-1].missing = ahead
			out = append(out, run{})
		case -ahead >= int64(len(seg.data)):
			continue
		default:
			seg.data = seg.data[-ahead:]
			seg.seq = next
		}
		r := &out[len(out)-1]
		r.segments = append(r.segments, seg)
		r.data = append(r.data, seg.data...)
		next = seg.seq + int64(len(seg.data))
	}
	return out
}

// messages splits the stream into frames if it is a cluster-bus link, and otherwise into its segments.
func (s *stream) messages() []Message {
	runs := s.runs()
	if len(runs) == 0 {
		return nil
	}
	isBus := startsFrame(runs[0].data)
	if !isBus && !s.opened { // the capture started after the link was opened
		isBus = slices.ContainsFunc(runs, func(r run) bool { return firstFrame(r.data) < len(r.data) })
	}
	var out []Message
	for _, r := range runs {
		if isBus {
			out = append(out, s.cut(r)...)
		} else {
			out = append(out, s.plain(r, 0)...)
			if r.missing > 0 {
				out[len(out)-1].Err = r.gap()
			}
		}
	}
	return out
}

// plain returns the bytes of a run from an offset on, one message per segment.
func (s *stream) plain(r run, from int) []Message {
	var out []Message
	at := 0
	for _, seg := range r.segments {
		if end := at + len(seg.data); end > from {
			out = append(out, s.message(seg, seg.note, seg.data[max(0, from-at):], false, nil))
		}
		at += len(seg.data)
	}
	return out
}

// cut returns the frames of a run, starting with the first whose beginning it has.
func (s *stream) cut(r run) []Message {
	var out []Message
	at := firstFrame(r.data)
	if at > 0 {
		first, _ := r.segmentAt(0)
		last, _ := r.segmentAt(at - 1)
		out = append(out, s.message(last, first.note, r.data[:at], true, ErrLeftOut))
	}
	for at < len(r.data) {
		rest := r.data[at:]
		first, _ := r.segmentAt(at)
		n, err := bus.FrameLen(rest)
		switch {
		case err != nil: // a node would close the link here, so the rest is not framed
			last, end := r.segmentAt(at + bus.PrefixLen - 1)
			out = append(out, s.message(last, first.note, r.data[at:end], true, err))
			return append(out, s.plain(r, end)...)
		case n == 0 || n > len(rest):
			err = io.ErrUnexpectedEOF
			if r.missing > 0 {
				err = r.gap()
			}
			last, end := r.segmentAt(len(r.data) - 1)
			return append(out, s.message(last, first.note, r.data[at:end], true, err))
		}
		last, _ := r.segmentAt(at + n - 1)
		out = append(out, s.message(last, first.note, rest[:n:n], true, nil))
		at += n
	}
	return out
}

// segmentAt returns the segment that holds a byte of the run, and the offset of its end.
func (r *run) segmentAt(offset int) (segment, int) {
	i, _ := slices.BinarySearchFunc(r.segments, r.segments[0].seq+int64(offset), func(s segment, seq int64) int {
		if s.seq+int64(len(s.data)) <= seq {
			return -1
		}
		return 1
	})
	seg := r.segments[i]
	return seg, int(seg.seq-r.segments[0].seq) + len(seg.data)
}

func (s *stream) message(last segment, note string, b []byte, isBus bool, err error) Message {
	return Message{order: last.order, At: last.at, Side: s.side, From: s.from, To: s.to, Note: note, Bus: isBus, Bytes: b, Err: err}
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
		n, err := bus.FrameLen(b[at:])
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
func Cut(b []byte) []Message {
	if len(b) == 0 {
		return nil
	}
	s := &stream{}
	r := run{segments: []segment{{data: b}}, data: b}
	if firstFrame(b) == len(b) { // no frame: return the bytes with an error
		_, err := bus.FrameLen(b)
		if err == nil {
			err = io.ErrUnexpectedEOF
		}
		return []Message{s.message(segment{}, "", b, true, err)}
	}
	return s.cut(r)
}
