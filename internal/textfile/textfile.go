// Package textfile reads text as editors and tools save it: with a byte-order mark, in UTF-16, or with Windows or
// classic Mac line endings. All text that a user supplies is read through it.
//
// It does not guess code pages. Invalid UTF-8 is passed through, so that the parser can report its position.
package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf16"
	"unicode/utf8"
)

// Form is how a text was saved.
type Form struct {
	// Mark is true for a text that begins with a byte-order mark.
	Mark bool
	// Order is the byte order of UTF-16. It is nil for UTF-8.
	Order binary.AppendByteOrder
	// LineEnd is the ending of the first line, or "\n" if there is only one line.
	LineEnd string
}

const (
	lf, crlf, cr = "\n", "\r\n", "\r"
	mark         = '\uFEFF'
)

// Decode returns a text as UTF-8 with \n line endings and no byte-order mark, and its original form. A \r that does not end a line is
// kept. The error is for invalid UTF-16.
func Decode(b []byte) ([]byte, Form, error) {
	f := Form{LineEnd: lf, Order: orderOf(b)}
	if f.Order != nil {
		var err error
		if b, err = fromUTF16(b, f.Order); err != nil {
			return nil, f, err
		}
	}
	b, f.Mark = bytes.CutPrefix(b, utf8.AppendRune(nil, mark))
	end := bytes.IndexByte(b, '\n')
	switch {
	case end > 0 && b[end-1] == '\r':
		f.LineEnd = crlf
	case end < 0 && bytes.IndexByte(b, '\r') >= 0:
		f.LineEnd = cr
		return bytes.ReplaceAll(b, []byte(cr), []byte(lf)), f, nil
	}
	if bytes.IndexByte(b, '\r') >= 0 { // else b is returned without a copy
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
	if f.Mark {
		text = append(utf8.AppendRune(nil, mark), text...)
	}
	if f.Order == nil {
		return text
	}
	var out []byte
	for _, u := range utf16.Encode([]rune(string(text))) {
		out = f.Order.AppendUint16(out, u)
	}
	return out
}

// orderOf detects UTF-16 by its byte-order mark, or by the zero byte of an initial ASCII character, which UTF-8 text never has.
func orderOf(b []byte) binary.AppendByteOrder {
	switch {
	case len(b) < 2:
		return nil
	case b[0] == 0xff && b[1] == 0xfe, b[0] != 0 && b[1] == 0:
		return binary.LittleEndian
	case b[0] == 0xfe && b[1] == 0xff, b[0] == 0 && b[1] != 0:
		return binary.BigEndian
	}
	return nil
}

func fromUTF16(b []byte, order binary.AppendByteOrder) ([]byte, error) {
	if len(b)%2 != 0 {
		return nil, errors.New("the UTF-16 text is truncated: it has an odd number of bytes")
	}
	read := order.(binary.ByteOrder).Uint16 // both byte orders implement both interfaces
	out := make([]byte, 0, len(b)/2)
	for i := 0; i < len(b); i += 2 {
		r := rune(read(b[i:]))
		if utf16.IsSurrogate(r) {
			var low rune
			if i+2 < len(b) {
				low = rune(read(b[i+2:]))
			}
			if r = utf16.DecodeRune(r, low); r == utf8.RuneError {
				return nil, errors.New("the UTF-16 text has an unpaired surrogate: it is damaged, or not text")
			}
			i += 2
		}
		out = utf8.AppendRune(out, r)
	}
	return out, nil
}
