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
	seq  int64 // of its first byte, counted on where the protocol's number wraps
	data []byte
	note string
	// order counts the packets of the file.
	order int
}

// stream is one direction of a connection. Its segments are put in order when all are there: those of a capture come
// twice, late, cut short or not at all.
type stream struct {
	flow
	segments []segment
	opened   bool  // the file has its SYN
	next     int64 // sequence number after the last segment, or after the SYN
	known    bool  // next is set
}

// extend counts a sequence number on from the last one.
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

// run is what a direction has without a gap.
type run struct {
	segments []segment
	data     []byte
	missing  int64 // bytes between it and the next run, 0 behind the last
}

func (r *run) gap() error {
	return fmt.Errorf("%d bytes that follow are missing in the file", r.missing)
}

// runs puts the segments in order, drops what came twice, and joins them up to each gap.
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

// messages cuts the stream into the frames of the cluster bus, where it is one, else into its segments.
func (s *stream) messages() []Message {
	runs := s.runs()
	if len(runs) == 0 {
		return nil
	}
	isBus := startsFrame(runs[0].data)
	if !isBus && !s.opened { // the capture joined a link that was there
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

// plain gives the bytes of a run from an offset on, a message a segment.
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

// cut gives the frames of a run. It begins at the first that is whole from its start on.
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
		case err != nil: // the link ends here; what was sent after it is no packet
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

// segmentAt is the segment that holds a byte of the run, and where it ends.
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

// startsFrame reports whether b begins as a frame does, as far as it goes.
func startsFrame(b []byte) bool {
	return bytes.HasPrefix(b, signature) || bytes.HasPrefix(signature, b)
}

// firstFrame is where the first frame of b begins, len(b) if none does. Text inside of a packet may look like the
// beginning of one; behind a real one the next begins, or nothing is left.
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

// Cut gives the cluster-bus packets of bytes that were taken from one link.
func Cut(b []byte) []Message {
	if len(b) == 0 {
		return nil
	}
	s := &stream{}
	r := run{segments: []segment{{data: b}}, data: b}
	if firstFrame(b) == len(b) { // whatever it is, it is shown
		_, err := bus.FrameLen(b)
		if err == nil {
			err = io.ErrUnexpectedEOF
		}
		return []Message{s.message(segment{}, "", b, true, err)}
	}
	return s.cut(r)
}
