package compare

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// applyOmit removes the omitted fields from the text of a received packet, in all three answers, so that they stay comparable. The packets
// themselves are not changed, because a case may filter on those fields.
func (j *Judge) applyOmit(st *verb.Reading, step *verdict.Step) {
	if _, ok := st.Op.(*verb.RecvPacket); !ok || j.cfg.Omit.IsZero() {
		return
	}
	step.Want = omitText(j.cfg.Omit, step.Want)
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil {
			a.Lines = omitText(j.cfg.Omit, a.Lines)
		}
	}
}

// omitText is [bus.Omit.Apply] for the text of a packet, or for a part of it.
func omitText(o bus.Omit, lines []string) []string {
	var out []string
	for _, l := range lines {
		if name, ok := strings.CutPrefix(l, "  ext "); ok {
			name, _, _ = strings.Cut(name, " ")
			if slices.ContainsFunc(o.Exts, func(t bus.ExtType) bool { return t.String() == name }) {
				continue
			}
		}
		if !strings.HasPrefix(l, "  gossip ") && !strings.HasPrefix(l, "  ext ") {
			l = omitWords(o, l)
		}
		out = append(out, l)
	}
	return out
}

// omitWords is omitText for a header line, or for the output of show=sections.
func omitWords(o bus.Omit, line string) string {
	words := strings.Split(line, " ")
	for i, w := range words {
		key, value, _ := strings.Cut(w, "=")
		switch key {
		case "flags":
			if f, err := bus.ParseNodeFlags(value); err == nil {
				words[i] = key + "=" + (f &^ o.Flags).String()
			}
		case "mflags":
			if b, err := hex.DecodeString(value); err == nil && len(b) == len(o.MFlags) {
				for j := range b {
					b[j] &^= o.MFlags[j]
				}
				words[i] = key + "=" + hex.EncodeToString(b)
			}
		case "ext":
			kept := slices.DeleteFunc(strings.Split(value, ","), func(name string) bool {
				return slices.ContainsFunc(o.Exts, func(t bus.ExtType) bool { return t.String() == name })
			})
			words[i] = key + "=" + cmp.Or(strings.Join(kept, ","), "-")
		}
	}
	return strings.Join(words, " ")
}
