package resp

import (
	"bytes"
	"cmp"
	"io"
	"math"
	"slices"
)

// Limits that are fixed in networking.c of Redis 8.6.3: PROTO_INLINE_MAX_SIZE, and what a client may send before AUTH.
const (
	maxCommandLine       = 64 << 10
	maxUnauthArgs        = 10
	maxUnauthBulk        = 16384
	maxUnauthQueryBuffer = 1 << 20
)

// CommandLimits are the settings of a Redis server that bound what a client may send.
// Zero means the server's default.
type CommandLimits struct {
	MaxBulk        int64 // proto-max-bulk-len, default 512 MiB
	MaxQueryBuffer int64 // client-query-buffer-limit, default 1 GiB
}

// CommandReader reads commands as a Redis server reads them from a client: arrays of
// bulk strings and inline commands, mixed, with the server's leniency (line ends
// after a length and a payload are skipped unseen) and its exact protocol errors.
// Mirrors networking.c:processInputBuffer.
//
// Call ReadCommand for one command at a time. For pipelines, call Fill once and then Next until it finds no more.
type CommandReader struct {
	// Unauthenticated says that the client still has to AUTH: the stricter limits of
	// networking.c:authRequired apply. It may be changed between any two calls.
	Unauthenticated bool

	// StallOnSplitError imitates a bug of Redis 8.6.3, which stays silent about a bad argument that arrives in a later read than the start
	// of its array. The server marks the error on a command that it considers incomplete and never checks it again. It neither replies nor
	// closes, and buffers every later byte up to the query buffer limit.
	StallOnSplitError bool

	// Kept is the size of earlier commands that the caller still holds, such as those of a transaction. It counts toward the query buffer
	// limit.
	Kept int64

	src    io.Reader
	limits CommandLimits

	buf      []byte
	own      []byte // the reader's own buffer while buf is the caller's; see FillIn
	borrowed bool
	start    int   // in buf, of the command that is being read
	pos      int   // in buf, of the first byte not consumed by it
	offset   int64 // in the stream, of buf[start]
	missing  int   // arguments of the array still to come; 0 between commands
	bulk     int64 // length of the argument at pos, -1 while its length line is unread
	spans    []span
	inline   bool     // the last command returned by Next was inline
	args     [][]byte // arguments handed out since the last Fill
	text     []byte   // bytes of inline arguments handed out since the last Fill
	ahead    []parsed // commands that Ahead has shown and Next has not returned
	shown    []parsed // the backing array of ahead
	split    bool     // an earlier read ended before all of the array's arguments had arrived
	stalled  bool     // see StallOnSplitError
	err      error    // sticky
}

// span is an argument of the command being read, as offsets from its start.
type span struct{ from, to int }

// parsed is a command that was read ahead.
type parsed struct {
	args   [][]byte
	end    int // in buf
	inline bool
}

// NewCommandReader returns a reader of the commands in src.
func NewCommandReader(src io.Reader, limits CommandLimits) *CommandReader {
	r := &CommandReader{src: src, bulk: -1}
	r.SetLimits(limits)
	return r
}

// SetLimits changes the limits for what is read next.
func (r *CommandReader) SetLimits(limits CommandLimits) {
	limits.MaxBulk = cmp.Or(limits.MaxBulk, defaultMaxBulk)
	limits.MaxQueryBuffer = cmp.Or(limits.MaxQueryBuffer, 1<<30)
	r.limits = limits
}

// ReadCommand returns the arguments of the next command, the first of which is its name.
// There is at least one. They are valid until the next call of ReadCommand or Fill.
// Empty commands (a bare line end, "*0", "*-1") are skipped, as the server skips them.
//
// The error is a *ProtocolError, whose reply the server sends before it closes; ErrQueryBufferLimit, for which it closes without a reply;
// io.EOF between two commands; io.ErrUnexpectedEOF inside one; or the stream's own. The first two are returned again by every later call.
func (r *CommandReader) ReadCommand() ([][]byte, error) {
	for {
		args, ok, err := r.Next()
		if ok || err != nil {
			return args, err
		}
		if err := r.Fill(); err != nil {
			if err == io.EOF && len(r.buf) > r.start {
				err = io.ErrUnexpectedEOF
			}
			return nil, err
		}
	}
}

// Next returns the next command that is complete in the buffer, without reading the stream; ok is false when there is none. Its arguments
// are valid until the next Fill. Its error is a *ProtocolError or ErrQueryBufferLimit.
func (r *CommandReader) Next() (args [][]byte, ok bool, err error) {
	if len(r.ahead) == 0 {
		return r.next()
	}
	p := r.ahead[0]
	r.ahead = r.ahead[1:]
	r.offset += int64(p.end - r.start)
	r.start, r.inline = p.end, p.inline
	return p.args, true, nil
}

// Ahead appends the commands that Next will return to list, so that the caller can prefetch for them. most limits their number. It appends
// nothing until Next has returned all those from the previous call.
func (r *CommandReader) Ahead(list [][][]byte, most int) [][][]byte {
	if len(r.ahead) > 0 {
		return list
	}
	start, offset := r.start, r.offset
	shown := r.shown[:0]
	for len(shown) < most {
		args, ok, _ := r.next() // Next returns the error again when it gets there
		if !ok {
			break
		}
		shown = append(shown, parsed{args, r.start, r.inline})
		list = append(list, args)
	}
	if n := len(shown); n > 0 {
		shown[n-1].end = r.start // also skip any empty commands
		r.start, r.offset = start, offset
	}
	r.ahead, r.shown = shown, shown
	return list
}

// goBack discards the commands that were read ahead, so that they are parsed again.
func (r *CommandReader) goBack() {
	if len(r.ahead) > 0 {
		r.ahead, r.spans = nil, r.spans[:0]
		r.pos, r.missing, r.bulk, r.err = r.start, 0, -1, nil
	}
}

func (r *CommandReader) next() (args [][]byte, ok bool, err error) {
	for r.err == nil {
		var done bool
		switch {
		case r.stalled:
			return nil, false, nil
		case r.missing > 0:
			done = r.readArguments()
		case r.pos == len(r.buf):
			return nil, false, nil
		case r.buf[r.pos] == '*':
			done = r.readCount()
		default:
			args, done = r.readInline()
		}
		if r.err != nil {
			break
		}
		if !done {
			r.split = r.missing > 0
			return nil, false, nil
		}
		if r.missing > 0 {
			continue
		}
		r.split = false
		r.inline = len(r.spans) == 0
		if !r.inline {
			args = r.collect()
		}
		r.offset += int64(r.pos - r.start)
		r.start = r.pos
		if len(args) > 0 {
			return args, true, nil
		}
	}
	return nil, false, r.err
}

// Inline reports whether the command that Next returned last was an inline one.
func (r *CommandReader) Inline() bool { return r.inline }

// Fill reads the stream once, and returns the stream's error or ErrQueryBufferLimit. It
// invalidates all arguments that Next and ReadCommand have returned.
func (r *CommandReader) Fill() error {
	r.goBack()
	if r.err != nil {
		return r.err
	}
	clear(r.args) // so that no argument keeps a buffer alive that is no longer used
	r.args, r.text = r.args[:0], r.text[:0]
	r.makeRoom()
	n, err := readSome(r.src, r.buf[len(r.buf):cap(r.buf)])
	r.buf = r.buf[:len(r.buf)+n]
	if n == 0 {
		return err
	}
	unread := int64(len(r.buf)-r.pos) + r.Kept
	if unread > r.limits.MaxQueryBuffer || (r.Unauthenticated && unread > maxUnauthQueryBuffer) {
		r.err = ErrQueryBufferLimit
		return r.err
	}
	return nil
}

// FillIn is like Fill, but reads into the caller's buffer and uses it until Leave, so that many readers can share one. Only a command
// longer than half of that buffer is read into the reader's own memory.
func (r *CommandReader) FillIn(b []byte) error {
	r.goBack()
	if rest := r.buf[r.start:]; len(rest) <= len(b)/2 {
		if r.own, r.borrowed = r.buf[:0], true; cap(r.own) > keepBuffer {
			r.own = nil
		}
		r.buf = b[:copy(b, rest):len(b)]
		r.pos -= r.start
		r.start = 0
	}
	return r.Fill()
}

// Leave releases the buffer that FillIn was given, after copying the unconsumed bytes. It invalidates all arguments that Next has returned.
func (r *CommandReader) Leave() {
	r.goBack()
	if r.borrowed {
		r.own = append(r.own, r.buf[r.start:]...)
		r.buf, r.own, r.borrowed = r.own, nil, false
		r.pos -= r.start
		r.start = 0
	}
	if r.start == len(r.buf) && cap(r.buf) > readerBuffer {
		clear(r.args)
		r.buf, r.start, r.pos = nil, 0, 0
	}
}

// Offset returns the number of bytes of the stream that the commands returned so far
// took up, together with the empty ones between them.
func (r *CommandReader) Offset() int64 { return r.offset }

// Buffered returns the bytes read from the stream that belong to no command returned so far, for a caller that takes the stream over. They
// are valid until the next Fill.
func (r *CommandReader) Buffered() []byte { return r.buf[r.start:] }

// keepBuffer is a buffer size. If a large command grows the buffer beyond it, the bytes of returned commands are never reused; see Large.
const keepBuffer = 1 << 20

// Large returns the argument of the last command that took up most of the buffer, or nil. The caller may keep its memory, so that a long
// value need not be copied.
func (r *CommandReader) Large(args [][]byte) []byte {
	if cap(r.buf) <= keepBuffer || r.borrowed {
		return nil
	}
	for _, a := range args {
		if len(a) > cap(r.buf)/2 {
			return a
		}
	}
	return nil
}

func (r *CommandReader) makeRoom() {
	if r.start == len(r.buf) {
		r.buf, r.start, r.pos = r.buf[:0], 0, 0
		if cap(r.buf) > keepBuffer {
			r.buf = nil
		}
	}
	if r.bulk > keepBuffer && r.missing > 0 {
		r.reserve(r.pos - r.start + r.trustedLength() + 2)
		return
	}
	if cap(r.buf)-len(r.buf) >= readerBuffer/4 {
		return
	}
	if r.start > 0 && cap(r.buf) > keepBuffer {
		r.move(len(r.buf) - r.start + readerBuffer)
		return
	}
	if r.start > 0 {
		r.buf = r.buf[:copy(r.buf, r.buf[r.start:])]
		r.pos -= r.start
		r.start = 0
	}
	if cap(r.buf)-len(r.buf) < readerBuffer/4 {
		r.buf = slices.Grow(r.buf, max(readerBuffer, min(len(r.buf), keepBuffer+len(r.buf)/8)))
	}
}

// trustedLength returns how much memory the announced argument gets now. Beyond the default argument limit, memory follows the bytes that
// have arrived, in powers of two, so that a length alone cannot exhaust it.
func (r *CommandReader) trustedLength() int {
	n := defaultMaxBulk
	for n <= len(r.buf)-r.pos {
		n *= 2
	}
	return int(min(r.bulk, int64(n)))
}

// reserve makes room for size bytes of the current command, plus some for short arguments after it. A buffer that grew along with a long
// argument would be copied repeatedly.
func (r *CommandReader) reserve(size int) {
	if cap(r.buf)-r.start < size {
		r.move(size + readerBuffer)
	}
}

// move copies the unconsumed bytes to a new buffer.
func (r *CommandReader) move(size int) {
	b := make([]byte, len(r.buf)-r.start, size)
	copy(b, r.buf[r.start:])
	r.buf = b
	r.pos -= r.start
	r.start = 0
}

func (r *CommandReader) fail(reason string) {
	if r.split && r.StallOnSplitError {
		r.stalled = true
		return
	}
	r.err = &ProtocolError{Reason: reason}
}

// readCount reads the line "*N" at pos; done is false when it is incomplete. It mirrors
// the first half of networking.c:processMultibulkBuffer, which looks for the \r no
// further than a NUL byte.
func (r *CommandReader) readCount() (done bool) {
	rest := r.buf[r.pos:]
	end := indexBeforeNUL(rest, '\r')
	if end < 0 {
		if len(rest) > maxCommandLine {
			r.fail("too big mbulk count string")
		}
		return false
	}
	if end+2 > len(rest) {
		return false
	}
	n, ok := ParseInt(rest[1:end])
	switch {
	case !ok || n > math.MaxInt32:
		r.fail("invalid multibulk length")
		return false
	case n > maxUnauthArgs && r.Unauthenticated:
		r.fail("unauthenticated multibulk length")
		return false
	}
	r.pos += end + 2
	r.missing = int(max(n, 0))
	r.bulk = -1
	r.spans = r.spans[:0]
	return true
}

// readArguments reads what is there of the arguments of an array; done is false while
// some are missing. It mirrors the second half of networking.c:processMultibulkBuffer.
func (r *CommandReader) readArguments() (done bool) {
	for r.missing > 0 {
		if r.bulk < 0 && !r.readLength() {
			return false
		}
		if int64(len(r.buf)-r.pos) < r.bulk+2 {
			return false
		}
		from := r.pos - r.start
		r.spans = append(r.spans, span{from, from + int(r.bulk)})
		r.pos += int(r.bulk) + 2
		r.bulk = -1
		r.missing--
	}
	return true
}

// readLength reads the line "$N" at pos. The server looks at the '$' only once it has
// seen the end of the line.
func (r *CommandReader) readLength() (done bool) {
	rest := r.buf[r.pos:]
	end := bytes.IndexByte(rest, '\r')
	if end < 0 {
		if len(rest) > maxCommandLine {
			r.fail("too big bulk count string")
		}
		return false
	}
	if end+2 > len(rest) {
		return false
	}
	if rest[0] != '$' {
		r.fail("expected '$', got '" + string(rest[:1]) + "'")
		return false
	}
	n, ok := ParseInt(rest[1:end])
	switch {
	case !ok || n < 0 || n > r.limits.MaxBulk:
		r.fail("invalid bulk length")
		return false
	case n > maxUnauthBulk && r.Unauthenticated:
		r.fail("unauthenticated bulk length")
		return false
	}
	r.pos += end + 2
	r.bulk = n
	return true
}

// collect turns the spans of a complete command into its arguments.
func (r *CommandReader) collect() [][]byte {
	first := len(r.args)
	for _, s := range r.spans {
		r.args = append(r.args, r.buf[r.start+s.from:r.start+s.to:r.start+s.to])
	}
	r.spans = r.spans[:0]
	return r.args[first:len(r.args):len(r.args)]
}

// readInline reads a line of words at pos; done is false when it is incomplete. It mirrors
// networking.c:processInlineBuffer, which looks for the \n no further than a NUL byte.
func (r *CommandReader) readInline() (args [][]byte, done bool) {
	rest := r.buf[r.pos:]
	end := indexBeforeNUL(rest, '\n')
	if end < 0 {
		if len(rest) > maxCommandLine {
			r.fail("too big inline request")
		}
		return nil, false
	}
	line := bytes.TrimSuffix(rest[:end], []byte("\r"))
	first := len(r.args)
	var ok bool
	if r.args, r.text, ok = splitArgs(r.args, r.text, line); !ok {
		r.fail("unbalanced quotes in request")
		return nil, false
	}
	r.pos += end + 1
	return r.args[first:len(r.args):len(r.args)], true
}

// indexBeforeNUL returns the index in b of the first c that no NUL byte precedes, or -1:
// what C's strchr finds.
func indexBeforeNUL(b []byte, c byte) int {
	i := bytes.IndexByte(b, c)
	if i >= 0 && bytes.IndexByte(b[:i], 0) >= 0 {
		return -1
	}
	return i
}
