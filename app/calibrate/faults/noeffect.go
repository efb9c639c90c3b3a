package faults

import (
	_ "embed"
	"fmt"
	"strings"
)

// noEffectText lists the mutants that no case could catch.
//
//go:embed noeffect.txt
var noEffectText string

// exemption names mutants that have no effect, and the reason.
type exemption struct {
	line   int
	key    string // the key of one mutant, or a prefix of keys
	prefix bool
	reason string
}

// matches reports whether the exemption is about a mutant.
func (e *exemption) matches(m *Mutant) bool {
	// The key of a deleted statement ends in a space, which the file leaves out.
	return strings.TrimSpace(m.Key()) == e.key || e.prefix && strings.HasPrefix(m.Key(), e.key)
}

// parseExemptions reads paragraphs: a reason in lines that begin with #, then one key per line. A key that ends with * is a prefix.
func parseExemptions(text string) ([]exemption, error) {
	var out []exemption
	reason, keys := "", false
	n := 0
	for line := range strings.Lines(text) {
		n++
		line = strings.TrimRight(line, "\r\n")
		comment, isComment := strings.CutPrefix(line, "#")
		switch {
		case line == "":
			reason, keys = "", false
		case isComment && keys:
			return nil, fmt.Errorf("noeffect.txt:%d: a reason follows a key; start a new paragraph with an empty line", n)
		case isComment:
			reason = strings.TrimSpace(reason + " " + strings.TrimSpace(comment))
		case reason == "":
			return nil, fmt.Errorf("noeffect.txt:%d: this key has no reason; write one above it, after a #", n)
		default:
			keys = true
			key, prefix := strings.CutSuffix(line, "*")
			out = append(out, exemption{n, key, prefix, reason})
		}
	}
	return out, nil
}

// WithoutEffect returns why no case could catch a mutant. ok is false if one should.
func WithoutEffect(m *Mutant) (reason string, ok bool) {
	for i := range exemptions {
		if exemptions[i].matches(m) {
			return exemptions[i].reason, true
		}
	}
	return "", false
}

var exemptions = func() []exemption {
	list, err := parseExemptions(noEffectText)
	if err != nil {
		panic(err) // a test has read it
	}
	return list
}()
