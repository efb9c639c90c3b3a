package aof

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// part is one file of the log. The kinds are those of aof.c: b for base, i for incremental, and h for history, which is never read.
type part struct {
	name string
	seq  int64
	kind byte
	rest string // offsets and unknown fields, each preceded by a space
}

type manifest []part

// maxManifestLine is the longest line that Redis reads, in bytes.
const maxManifestLine = 1024

// parseManifest mirrors aof.c:aofLoadManifestFromFile. The error begins with the line number.
func parseManifest(text string) (manifest, error) {
	var m manifest
	if text == "" {
		return nil, errors.New("1: Found an empty AOF manifest")
	}
	n := 0
	for line := range strings.Lines(text) {
		n++
		if strings.HasPrefix(line, "#") {
			continue
		}
		if !strings.HasSuffix(line, "\n") {
			return nil, fmt.Errorf("%d: the line has no newline", n)
		}
		if len(line) > maxManifestLine {
			return nil, fmt.Errorf("%d: The AOF manifest file contains too long line", n)
		}
		p, err := parsePart(line)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%d: %w", n, err)
		case p.kind == 'b' && m.base() != nil:
			return nil, fmt.Errorf("%d: Found duplicate base file information", n)
		case p.kind == 'i' && p.seq <= m.lastSeq('i'):
			return nil, fmt.Errorf("%d: Found a non-monotonic sequence number", n)
		}
		m = append(m, p)
	}
	return m, nil
}

// ManifestFiles returns the names of the files that a manifest lists, in the order of loading. The error begins with the line number.
func ManifestFiles(text string) (names []string, err error) {
	m, err := parseManifest(text)
	for _, p := range m.live() {
		names = append(names, p.name)
	}
	return names, err
}

func parsePart(line string) (part, error) {
	var p part
	words, ok := resp.SplitArgs([]byte(strings.TrimSpace(line)))
	if !ok || len(words) < 6 || len(words)%2 != 0 {
		return p, errForm
	}
	for i := 0; i < len(words); i += 2 {
		value := string(words[i+1])
		switch strings.ToLower(string(words[i])) {
		case "file":
			if strings.ContainsRune(value, '/') {
				return p, errors.New("a file name must not contain a directory")
			}
			p.name = value
		case "seq":
			seq, err := strconv.ParseInt(value, 10, 64)
			if err != nil {
				return p, fmt.Errorf("%q is not a sequence number", value)
			}
			p.seq = seq
		case "type":
			if value != "b" && value != "i" && value != "h" {
				return p, fmt.Errorf("type %q: Unknown AOF file type", value)
			}
			p.kind = value[0]
		default:
			p.rest += " " + string(words[i]) + " " + value
		}
	}
	if p.name == "" || p.seq == 0 || p.kind == 0 {
		return p, errForm
	}
	return p, nil
}

// errForm reports a line that lacks a required field.
var errForm = errors.New("want file NAME seq N type b|i|h: Invalid AOF manifest file format")

func (m manifest) String() string {
	var b strings.Builder
	for _, p := range m {
		name := p.name
		if strings.ContainsFunc(name, func(c rune) bool { return c <= ' ' || c > '~' || c == '"' || c == '\'' || c == '\\' }) {
			name = resp.Quote([]byte(name))
		}
		fmt.Fprintf(&b, "file %s seq %d type %c%s\n", name, p.seq, p.kind, p.rest)
	}
	return b.String()
}

func (m manifest) base() *part {
	for i := range m {
		if m[i].kind == 'b' {
			return &m[i]
		}
	}
	return nil
}

// live returns the base and the incremental files, in load order.
func (m manifest) live() []part {
	var out []part
	if b := m.base(); b != nil {
		out = append(out, *b)
	}
	for _, p := range m {
		if p.kind == 'i' {
			out = append(out, p)
		}
	}
	return out
}

// lastSeq returns the highest sequence number of a kind, or 0 if there is none.
func (m manifest) lastSeq(kind byte) int64 {
	n := int64(0)
	for _, p := range m {
		if p.kind == kind {
			n = max(n, p.seq)
		}
	}
	return n
}
