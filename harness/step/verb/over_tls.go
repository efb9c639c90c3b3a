package verb

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// A node has a plain client port and a TLS port, and Redis treats them alike. So a case that was written for the plain port also holds for the TLS
// port, if the words that name the plain port are replaced, both in the steps and in the recorded answers.

// NeedsTLS reports whether a case is written for TLS.
func NeedsTLS(c *scenario.Case) bool { return slices.Contains(c.Header.Needs, needTLS) }

// tlsDirectives maps the directives of the plain client port to those of the TLS port.
var tlsDirectives = map[string]string{"port": "tls-port", "cluster-announce-port": "cluster-announce-tls-port"}

// OverTLS returns a copy of c that uses the TLS port wherever c uses the plain port. Text that already refers to the TLS port stays as it is, as
// in a finding that was made over TLS.
func OverTLS(c *scenario.Case) *scenario.Case {
	if NeedsTLS(c) || slices.Contains(c.Header.Needs, needPlaintext) {
		return c
	}
	c = c.Clone()
	c.Header.Needs = append(slices.Clip(c.Header.Needs), needTLS)
	for _, st := range c.Steps() {
		st.Words = wordsOverTLS(st)
		st.Input, st.Expect, st.Replaced = linesOverTLS(st.Input), linesOverTLS(st.Expect), linesOverTLS(st.Replaced)
	}
	return c
}

// wordsOverTLS returns the words of a step, with the port directives of a "node" step or a CONFIG command replaced by their TLS forms.
func wordsOverTLS(st *scenario.Step) []scenario.Word {
	words := slices.Clone(st.Words)
	inConfig := false
	for i, w := range words {
		key, value, isPair := w.KeyValue()
		switch {
		case inConfig && tlsDirectives[w.String()] != "":
			words[i] = scenario.Lit(tlsDirectives[w.String()])
		case st.Actor == verbNode.Name && isPair && tlsDirectives[key] != "":
			words[i] = scenario.Word{Parts: append([]scenario.Part{{Lit: tlsDirectives[key] + "="}}, value.Parts...)}
		}
		inConfig = inConfig || strings.EqualFold(w.String(), "CONFIG")
	}
	return words
}

var (
	// confAddress matches the address of a node without a TLS port in nodes.conf: its host, its port or else the actor of $a.addr, and
	// what lies between the port and the value of tls-port.
	confAddress = lazyre.New(` (?:(\S*):([^\s:@]+)|(\$\w+)\.addr)(@\S*,tls-port=)0\b`)
	// portName matches the name of the plain port as an element of a reply, and the directive that announces it anywhere.
	portName = lazyre.New(`(^ +"|cluster-announce-)(port\b)`)
)

// linesOverTLS rewrites lines of nodes.conf, and of the replies to CLUSTER SHARDS and CONFIG, to name the TLS port instead of the plain one.
func linesOverTLS(lines []string) []string {
	out := slices.Clone(lines)
	for i, l := range out {
		if !strings.Contains(l, "port") {
			continue
		}
		l = confAddress.ReplaceAllStringFunc(l, func(address string) string {
			m := confAddress.FindStringSubmatch(address)
			if actor := m[3]; actor != "" {
				m[1], m[2] = names.RecordedHost, actor+".port"
			}
			return " " + m[1] + ":0" + m[4] + m[2]
		})
		out[i] = portName.ReplaceAllString(l, "${1}tls-$2")
	}
	return out
}
