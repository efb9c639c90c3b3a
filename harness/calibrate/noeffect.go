package calibrate

import (
	_ "embed"
	"fmt"
	"strings"
)

// noEffectText lists the mutants that nobody could notice.
//
//go:embed noeffect.txt
var noEffectText string

// exemption are mutants that have no effect, and why.
type exemption struct {
	line   int
	key    string // of one mutant, or what keys begin with
	prefix bool
	reason string
}

// matches reports whether the exemption is about a mutant.
func (e *exemption) matches(m *Mutant) bool {
	// The key of a deleted statement ends in a space, which the file leaves out.
	return strings.TrimSpace(m.Key()) == e.key || e.prefix && strings.HasPrefix(m.Key(), e.key)
}

// parseExemptions reads paragraphs: a reason in lines that begin with #, then keys of mutants, a line each. A key that ends with * is
// what others begin with.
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
			return nil, fmt.Errorf("noeffect.txt:%d: a reason behind keys: an empty line begins the next paragraph", n)
		case isComment:
			reason = strings.TrimSpace(reason + " " + strings.TrimSpace(comment))
		case reason == "":
			return nil, fmt.Errorf("noeffect.txt:%d: no reason stands above: want lines that begin with #", n)
		default:
			keys = true
			key, prefix := strings.CutSuffix(line, "*")
			out = append(out, exemption{n, key, prefix, reason})
		}
	}
	return out, nil
}

// WithoutEffect says why nobody could notice a mutant; ok is false for one that a case should notice.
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
