package aof

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
)

// FormatError reports malformed data in a file. Its offset is the end of the last complete command or transaction.
type FormatError struct {
	File   string
	Offset int64
}

func (e *FormatError) Error() string {
	return fmt.Sprintf("%s:%d: malformed command", e.File, e.Offset)
}

// ShortError reports where a file must be truncated to end with a complete command or transaction.
type ShortError struct {
	File   string
	Offset int64
	Multi  bool // it ends inside a transaction
	// Corrupt is set if the tail is malformed rather than incomplete, but short enough to drop.
	Corrupt bool
}

func (e *ShortError) Error() string {
	return fmt.Sprintf("%s:%d: the file ends in the middle of a command or transaction", e.File, e.Offset)
}

// RunError is the error of a command, with the file and offset at which the command begins.
type RunError struct {
	File   string
	Offset int64
	Err    error
}

func (e *RunError) Error() string { return fmt.Sprintf("%s:%d: %v", e.File, e.Offset, e.Err) }
func (e *RunError) Unwrap() error { return e.Err }

// read passes a file's RDB preamble, if any, to to.Snapshot, and its commands to to.Run. The commands of a transaction are passed once its
// EXEC has been read. The error is a [FormatError], a [ShortError], a [RunError] or that of to.Snapshot. Mirrors
// aof.c:loadSingleAppendOnlyFile.
func read(name string, from io.ReadSeeker, to Into) error {
	size, err := from.Seek(0, io.SeekEnd)
	if err == nil {
		_, err = from.Seek(0, io.SeekStart)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r := &reader{Reader: bufio.NewReaderSize(from, 1<<16), size: size}
	if head, _ := r.Peek(5); string(head) == "REDIS" {
		if _, err := from.Seek(0, io.SeekStart); err != nil {
			return err
		}
		size, err := to.Snapshot(from)
		if err == nil {
			_, err = from.Seek(size, io.SeekStart)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		r.Reset(from)
		r.at = size
	}
	run := to.Run
	var queued [][][]byte // the open transaction, including MULTI; nil outside of one
	validEnd, beforeMulti := r.at, r.at
	for {
		argv, err := r.command()
		switch {
		case errors.Is(err, io.EOF) && queued != nil:
			return &ShortError{File: name, Offset: beforeMulti, Multi: true}
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, io.ErrUnexpectedEOF):
			if queued != nil {
				validEnd = beforeMulti
			}
			return &ShortError{File: name, Offset: validEnd, Multi: queued != nil}
		case errors.Is(err, errFormat) && queued != nil: // an open MULTI must not survive truncation: it would swallow later writes
			return &FormatError{name, beforeMulti}
		case errors.Is(err, errFormat):
			return &FormatError{name, validEnd}
		case err != nil:
			return fmt.Errorf("%s:%d: %w", name, r.at, err)
		}
		word := strings.ToLower(string(argv[0]))
		switch {
		case word == "multi" && queued == nil:
			beforeMulti = validEnd
			queued = [][][]byte{argv}
		case word == "exec" && queued != nil:
			for _, q := range queued[1:] {
				if err := run(q); err != nil {
					return &RunError{name, beforeMulti, err}
				}
			}
			queued = nil
		case queued != nil:
			if to.Check != nil {
				if err := to.Check(argv); err != nil {
					return &RunError{name, validEnd, err}
				}
			}
			queued = append(queued, argv)
		default:
			if err := run(argv); err != nil {
				return &RunError{name, validEnd, err}
			}
		}
		validEnd = r.at
	}
}

var errFormat = errors.New("bad format")

// reader tracks the offset in a file.
type reader struct {
	*bufio.Reader
	at, size int64 // the offset and the file's size
}

// line reads a line without its terminator. It returns io.EOF at the end of the file, and io.ErrUnexpectedEOF for an incomplete line.
func (r *reader) line() (string, error) {
	s, err := r.ReadString('\n')
	r.at += int64(len(s))
	if errors.Is(err, io.EOF) && s != "" {
		err = io.ErrUnexpectedEOF
	}
	return strings.TrimRight(s, "\r\n"), err
}

// command reads the next command, skipping annotations. The error is io.EOF at the end, io.ErrUnexpectedEOF inside a command, errFormat, or
// a read error.
func (r *reader) command() ([][]byte, error) {
	line, err := r.line()
	for err == nil && strings.HasPrefix(line, "#") {
		line, err = r.line()
	}
	if err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) && !strings.HasPrefix(line, "*") && !strings.HasPrefix(line, "#") {
			err = errFormat
		}
		return nil, err
	}
	n, ok := count(line, '*')
	if !ok || n < 1 || n > math.MaxInt32 {
		return nil, errFormat
	}
	argv := make([][]byte, 0, min(n, 1024))
	for range n {
		line, err := r.line()
		if err != nil {
			return nil, truncated(err)
		}
		size, ok := count(line, '$')
		if !ok || size < 0 {
			return nil, errFormat
		}
		if int64(size) > r.size-r.at-2 { // do not allocate more than the file can hold
			return nil, io.ErrUnexpectedEOF
		}
		word := make([]byte, size+2)
		got, err := io.ReadFull(r, word)
		r.at += int64(got)
		if err != nil {
			return nil, truncated(err)
		}
		argv = append(argv, word[:size])
	}
	return argv, nil
}

// truncated is the error for a read inside a command, where the file must not end.
func truncated(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func count(line string, mark byte) (int, bool) {
	if len(line) < 2 || line[0] != mark {
		return 0, false
	}
	n, err := strconv.Atoi(line[1:])
	return n, err == nil
}
