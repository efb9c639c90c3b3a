package session

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	rdbStart = lazyre.New(`^(REDIS\d{4}|VALKEY\d{3})`)
	aofStart = lazyre.New(`^(#[^\n]*\r\n|#TS:\d+\n)*\*\d+\r?\n\$\d+\r?\n`)
	// bareLineEnd matches the start of a RESP command whose first line ends in LF instead of CRLF.
	bareLineEnd = lazyre.New(`^\*\d+\n`)
)

// IsAOF reports whether data begins like an append-only file or an RDB file.
func IsAOF(data []byte) bool {
	head := data[:min(len(data), 4096)]
	return rdbStart.Match(head) || aofStart.Match(head)
}

// ReadMultiPart returns the parts of a multi-part append-only file, joined in the order of its manifest. path is the manifest or its
// directory. limit is in bytes.
func ReadMultiPart(path string, limit int64) ([]byte, error) {
	if !strings.HasSuffix(path, ".manifest") {
		found, _ := filepath.Glob(filepath.Join(path, "*.manifest"))
		if len(found) != 1 {
			return nil, fmt.Errorf("%s: a directory must have one manifest of an append-only file, and this has %d", path, len(found))
		}
		path = found[0]
	}
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	names, err := aof.ManifestFiles(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	var data []byte
	for _, name := range names {
		part, err := textfile.ReadAtMost(filepath.Join(filepath.Dir(path), name), limit-int64(len(data)))
		if err != nil {
			return nil, err
		}
		data = append(data, part...)
	}
	return data, nil
}

// ReadAOF reads commands in RESP, after an RDB preamble if there is one.
func (s *Session) ReadAOF(data []byte) error {
	s.Format, s.ShowKeys = "an append-only file", true
	start := 0
	if rdbStart.Match(data) {
		var err error
		if start, err = s.readRDB(data); err != nil {
			return fmt.Errorf("RDB: %w", err)
		}
	}
	commands := data[start:]
	if bytes.Contains(commands, []byte("\n")) && !bytes.Contains(commands, []byte("\r\n")) { // pasted as text, or converted by git
		commands = withCRLF(commands)
	}
	r := resp.NewCommandReader(bytes.NewReader(commands), resp.CommandLimits{})
	for {
		at := r.Offset()
		a := &Action{Where: fmt.Sprintf("offset %d", int64(start)+at), logged: true}
		argv, err := r.ReadCommand()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, io.ErrUnexpectedEOF):
			if bareLineEnd.Match(commands[min(at, int64(len(commands))):]) {
				return fmt.Errorf("%s: the line ends change from CRLF to LF; restore the file as the server wrote it", a.Where)
			}
			s.Note(a.Where, "skipped: the file ends within this command")
			return nil
		case err != nil:
			return fmt.Errorf("%s: %w", a.Where, err)
		case r.Inline() && bytes.HasPrefix(argv[0], []byte("#")): // an annotation
			continue
		case r.Inline():
			return fmt.Errorf("%s: not a command in RESP; redis-check-aof --fix cuts off what is damaged", a.Where)
		}
		for _, arg := range argv {
			a.Args = append(a.Args, string(arg))
		}
		s.postponeExpiry(a)
		s.Add(a)
	}
}

// withCRLF turns the LF line ends of RESP text back into CRLF. An LF inside a bulk string is data, and stays as it is.
func withCRLF(rest []byte) (out []byte) {
	for len(rest) > 0 {
		line, after, _ := bytes.Cut(rest, []byte("\n"))
		out, rest = append(append(out, line...), "\r\n"...), after
		digits, isLength := bytes.CutPrefix(line, []byte("$"))
		if n, err := strconv.Atoi(string(digits)); isLength && err == nil && n >= 0 && n < len(rest) && rest[n] == '\n' {
			out, rest = append(append(out, rest[:n]...), "\r\n"...), rest[n+1:]
		}
	}
	return out
}

// readRDB turns the keys and functions of an RDB file into commands, and returns the length in bytes of the RDB part of data.
func (s *Session) readRDB(data []byte) (int, error) {
	encoder := rdb.NewEncoder()
	head, err := rdb.Read(bytes.NewReader(data), true, func(k rdb.Key) error {
		if k.Value == nil {
			return nil
		}
		a := &Action{Where: "RDB", Args: []string{
			"RESTORE", string(k.Name), strconv.FormatInt(k.Expire, 10),
			string(encoder.AppendDump(nil, k.Value)),
		}}
		if k.Expire != 0 {
			a.Args = append(a.Args, "ABSTTL")
		}
		s.postponeExpiry(a)
		s.Add(a)
		return nil
	})
	for _, library := range head.Functions {
		s.Add(&Action{Where: "RDB", Args: []string{"FUNCTION", "LOAD", string(library)}})
	}
	return int(head.Size), err
}

// century is 100 years in milliseconds.
const century = 36525 * 24 * 3600 * 1000

// postponeExpiry adds 100 years to the absolute expiry time in a logged command, such as PEXPIREAT. Otherwise the answers would depend on the day on which
// the case runs. No expiry is lost, because the log has a DEL for every key that did expire.
func (s *Session) postponeExpiry(a *Action) {
	at := 0
	switch {
	case a.Is("PEXPIREAT", "HPEXPIREAT"), a.Is("RESTORE") && a.Arg(len(a.Args)-1) == "ABSTTL":
		at = 2
	case a.Is("SET") && a.Arg(3) == "PXAT":
		at = 4
	case a.Is("HSETEX") && a.Arg(2) == "PXAT":
		at = 3
	}
	if ms, err := strconv.ParseInt(a.Arg(at), 10, 64); at > 0 && err == nil && ms > 0 && ms < century {
		a.Args[at] = strconv.FormatInt(ms+century, 10)
		s.Note(a.Where, "the expiry time was moved by 100 years, so that the key is there whenever the case runs")
	}
}
