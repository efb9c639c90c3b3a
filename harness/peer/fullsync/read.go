package fullsync

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/rdbsum"
)

// Message is one line or one snapshot from a master. The zero value is a keepalive.
type Message struct {
	// Line is the text of a line, with <replid> and <channel> in the place of ReplID and Channel. It is empty for a snapshot.
	Line string
	// ReplID is the replication id that the line names, and Channel the client id with which a replica pairs its two connections. Each may be empty.
	ReplID, Channel string

	end  End
	file []byte
}

// IsKeepalive reports whether the message is an empty line.
func (m Message) IsKeepalive() bool { return m.Line == "" && m.end == "" }

// Next returns the message at the start of b and its length, which is zero if the message is incomplete. The message refers to b.
func Next(b []byte) (m Message, n int) {
	first, rest, found := bytes.Cut(b, []byte("\n"))
	if !found {
		return m, 0
	}
	line, n := strings.TrimSuffix(string(first), "\r"), len(first)+1
	if mark, is := strings.CutPrefix(line, "$EOF:"); is && len(mark) == markLen {
		file, _, complete := bytes.Cut(rest, []byte(mark))
		if !complete {
			return m, 0
		}
		return Message{end: Mark, file: file}, n + len(file) + markLen
	}
	if digits, is := strings.CutPrefix(line, "$"); is {
		if size, err := strconv.ParseUint(digits, 10, 31); err == nil {
			if len(rest) < int(size) {
				return m, 0
			}
			return Message{end: Length, file: rest[:size]}, n + int(size)
		}
	}
	return parseLine(line), n
}

// replIDLen is the length of a replication id.
const replIDLen = 40

func parseLine(line string) (m Message) {
	words := strings.Split(line, " ")
	isOffset := strings.HasPrefix(line, "$ENDOFF:") // Valkey: the offset, replication id, database and client id
	namesHistory := isOffset || words[0] == "+FULLRESYNC" || words[0] == "+CONTINUE"
	// An id of another length stays in the line, so that the comparison shows it.
	hasValidID := len(words) > 1 && len(words[1]) == replIDLen
	if namesHistory && hasValidID {
		m.ReplID, words[1] = words[1], "<replid>"
	}
	last := len(words) - 1
	endsInValkeyChannel := isOffset && last == 3
	endsInRedisChannel := words[0] == "+RDBCHANNELSYNC" && last == 1
	if endsInValkeyChannel || endsInRedisChannel {
		if _, err := strconv.ParseUint(words[last], 10, 64); err == nil {
			m.Channel, words[last] = words[last], "<channel>"
		}
	}
	m.Line = strings.Join(words, " ")
	return m
}

// Lines returns the message as text. A snapshot has its sorted keys and libraries, and its format if version is set.
func (m Message) Lines(version bool) []string {
	switch {
	case m.IsKeepalive():
		return []string{"keepalive"}
	case m.end == "":
		return []string{m.Line}
	}
	head := "snapshot of a known length"
	if m.end == Mark {
		head = "snapshot that ends with a mark"
	}
	r := reader{rest: m.file}
	if magic := r.take(uint64(len("REDIS0010"))); version {
		head += fmt.Sprintf(", format %q", magic)
	}
	entries := r.entries()
	slices.Sort(entries)
	if sum := r.take(8); r.problem == "" {
		if len(r.rest) > 0 {
			r.problem = "bytes follow its checksum"
		} else if got := binary.LittleEndian.Uint64(sum); got != 0 && got != rdbsum.Of(m.file[:len(m.file)-8]) { // zero means none
			r.problem = "its checksum is wrong"
		}
	}
	if r.problem != "" {
		entries = append(entries, "  unreadable: "+r.problem)
	}
	return append([]string{head}, entries...)
}

// reader reads an RDB file. After the first problem, it returns zero values.
type reader struct {
	rest    []byte
	problem string
}

func (r *reader) take(n uint64) (b []byte) {
	if r.problem == "" && n > uint64(len(r.rest)) {
		r.problem = "it ends too early"
	}
	if r.problem == "" {
		b, r.rest = r.rest[:n], r.rest[n:]
	}
	return b
}

// number reads a big-endian number of n bytes.
func (r *reader) number(n uint64) (v uint64) {
	for _, b := range r.take(n) {
		v = v<<8 | uint64(b)
	}
	return v
}

// length reads a length, or else the number of a string's encoding.
func (r *reader) length() (n uint64, encoded bool) {
	switch first := r.number(1); first >> 6 {
	case 0:
		return first, false
	case 1:
		return first&0x3f<<8 | r.number(1), false
	case 2:
		return r.number(4 << (first & 1)), false
	default:
		return first & 0x3f, true
	}
}

// encodingLZF is the encoding of a compressed string. The lower ones are integers of 1, 2 and 4 bytes.
const encodingLZF = 3

// maxShown is the length of the longest string that is printed, in bytes.
const maxShown = 64

// text reads a string, and returns how it is printed.
func (r *reader) text() string {
	n, encoded := r.length()
	switch {
	case !encoded && n > maxShown:
		r.take(n)
		return fmt.Sprintf("%d bytes", n)
	case !encoded:
		return strconv.Quote(string(r.take(n)))
	case n < encodingLZF:
		var full [8]byte
		copy(full[8-1<<n:], r.take(1<<n))
		return `"` + strconv.FormatInt(int64(binary.LittleEndian.Uint64(full[:]))>>(64-8<<n), 10) + `"`
	}
	packed, _ := r.length()
	plain, _ := r.length()
	r.take(packed)
	return fmt.Sprintf("%d bytes, compressed", plain)
}

// entries reads up to the checksum, and returns a line for each key and library.
func (r *reader) entries() (lines []string) {
	expires := ""
	for r.problem == "" {
		switch op := r.number(1); op {
		case opEOF:
			return lines
		case opAux:
			r.text()
			r.text()
		case opSlotInfo:
			r.length()
			fallthrough
		case opResize:
			r.length()
			fallthrough
		case opSelect:
			r.length()
		case opExpireMs:
			r.take(8)
			expires = ", expires"
		case opLibrary:
			r.text()
			lines = append(lines, "  a library")
		case opString:
			if line := "  " + r.text() + " " + r.text() + expires; r.problem == "" {
				lines, expires = append(lines, line), ""
			}
		default:
			r.problem = fmt.Sprintf("it has an entry of type %d, which is no string", op)
		}
	}
	return lines
}
