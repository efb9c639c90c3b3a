// Package textfile reads text as editors and tools save it: with a byte-order mark, in UTF-16, or with Windows or
// classic Mac line endings. All text that a user supplies is read through it.
//
// It guesses no encoding: a text without a byte-order mark is UTF-8. Invalid UTF-8 is passed through, so that the parser can report its position.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Form is how a text was saved.
type Form struct {
	// Mark is the byte-order mark that the text begins with, or empty.
	Mark string
	// LineEnd is the ending of the first line, or "\n" if there is only one line.
	LineEnd string
}

// The byte-order marks.
const (
	UTF8    = "\xef\xbb\xbf"
	UTF16LE = "\xff\xfe"
	UTF16BE = "\xfe\xff"
)

const lf, crlf, cr = "\n", "\r\n", "\r"

// Decode returns a text as UTF-8 with \n line endings and no byte-order mark, and its original form. A \r that does not end a line is
// kept. The error is for invalid UTF-16.
func Decode(saved []byte) ([]byte, Form, error) {
	f := Form{LineEnd: lf}
	for _, mark := range []string{UTF8, UTF16LE, UTF16BE} {
		if bytes.HasPrefix(saved, []byte(mark)) {
			f.Mark = mark
		}
	}
	b, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), saved)
	if err != nil || !bytes.Equal(f.Encode(b), saved) { // the decoder replaces what it cannot read, and a rewritten file would lose that
		return nil, f, errors.New("the UTF-16 text is truncated or damaged; save it again, best as UTF-8")
	}
	end := bytes.IndexByte(b, '\n')
	switch {
	case end > 0 && b[end-1] == '\r':
		f.LineEnd = crlf
	case end < 0 && bytes.IndexByte(b, '\r') >= 0:
		f.LineEnd = cr
		return bytes.ReplaceAll(b, []byte(cr), []byte(lf)), f, nil
	}
	if bytes.IndexByte(b, '\r') >= 0 { // else b needs no further copy
		b = bytes.ReplaceAll(b, []byte(crlf), []byte(lf))
	}
	return b, f, nil
}

// ReadFile returns the text of a file as Decode does. Errors begin with its name.
func ReadFile(name string) ([]byte, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	text, _, err := Decode(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// ReadAtMost returns the bytes of a file, or an error if there are more than limit. It works on pipes and devices, too.
func ReadAtMost(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var b []byte
	info, err := f.Stat()
	if err == nil && info.Size() <= limit {
		b, err = io.ReadAll(io.LimitReader(f, limit+1))
	}
	if err == nil && max(info.Size(), int64(len(b))) > limit {
		return nil, fmt.Errorf("%s: the file is larger than the limit of %d MiB", name, limit>>20)
	}
	return b, err
}

// Encode is the inverse of Decode, so that an edited file keeps its form.
func (f Form) Encode(text []byte) []byte {
	if f.LineEnd != lf && f.LineEnd != "" {
		text = bytes.ReplaceAll(text, []byte(lf), []byte(f.LineEnd))
	}
	order, isUTF16 := map[string]unicode.Endianness{UTF16LE: unicode.LittleEndian, UTF16BE: unicode.BigEndian}[f.Mark]
	if isUTF16 {
		text, _ = unicode.UTF16(order, unicode.IgnoreBOM).NewEncoder().Bytes(text) // UTF-16 has every character
	}
	return append([]byte(f.Mark), text...)
}
