package cause

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Limits on what one step reports.
const (
	maxParts = 12  // causes; the last one stands for the rest
	maxKey   = 240 // bytes
	maxValue = 200 // bytes of each answer in a title
	maxTitle = 600 // bytes
)

// Parts returns the causes of a step as a run reports them. [OfStep] names only the first line in which two answers differ. Parts names
// every part that differs, such as the slot of a redirect or a field, so that accepting one does not accept the others.
//
// One bug is one cause: a reworded error has the same key in every command, and what only follows from a missing command or a stray reply
// has the key of that. [verdict.Cause.Exact] then keeps the key of the part itself. res must hold the earlier steps and their causes.
func Parts(c *scenario.Case, res *verdict.Result, step *verdict.Step) (out []verdict.Cause) {
	for _, found := range OfStep(c, res, step) {
		general := verdict.Cause{Key: found.Key(), Kind: string(found.Kind), Title: found.Title, Line: step.Line, General: found.Key()}
		switch {
		case found.Kind == Invariant: // what came before it is chance: the check runs after every step
			general.Key, general.Exact = causekey.Key{Kind: string(Invariant), Subject: found.Core}.String(), general.Key
			out = append(append(out, general), furtherLeaks(step)...)
		case found.Kind != causekey.Divergence:
			out = append(out, general)
		case hasFacts(step):
			out = append(out, partsOfSnapshot(c, step)...)
		default:
			out = append(out, partsOfAnswers(c, res, step, general)...)
		}
	}
	for i := range out {
		out[i].Key, out[i].Title = Stable(out[i].Key), safetext.Cut(out[i].Title, maxTitle)
		if out[i].Exact = Stable(out[i].Exact); out[i].Exact == out[i].Key {
			out[i].Exact = ""
		}
		out[i].Input = inputOf(c, step)
		out[i].General = safetext.Prefix(out[i].General, 16*maxKey)
	}
	return out
}

// inputOf returns the text of a step. That of EXEC and recv begins with the earlier steps of the same connection.
func inputOf(c *scenario.Case, step *verdict.Step) string {
	st := find(c, step)
	if st == nil || len(st.Words) == 0 || !slices.Contains([]string{"EXEC", "RECV"}, strings.ToUpper(st.Words[0].String())) {
		return step.Text
	}
	var b strings.Builder
	for _, earlier := range c.Steps() {
		if earlier.Line <= st.Line && earlier.Actor == st.Actor {
			b.WriteString(earlier.Text() + "\n")
		}
	}
	return b.String()
}

func partsOfAnswers(c *scenario.Case, res *verdict.Result, step *verdict.Step, general verdict.Cause) (out []verdict.Cause) {
	general.Step = stepID(c, step)
	byMember := map[string][]verdict.Cause{}
	for _, a := range differingParts(c, res, step) {
		after := sync.OnceValue(func() string { return trigger(c, cmp.Or(a.multi, step.Line)) })
		general.Reordered = a.cell == nil && isReordered(causekey.Key{Subject: a.name}.Command(), step.Text, a.want, a.got)
		for _, p := range split(a.name, a.want, a.got, step.Target.Refusals) {
			v := general
			key := causekey.Key{Kind: string(causekey.Divergence), Subject: a.name, Got: p.class}
			switch {
			case p.subject != "":
				key.Subject = p.subject
			case a.cell != nil, a.filtered: // it follows from no other step, or would from hundreds
			case (p.state || packetVerb(a.name)) && after() != "":
				key.After = after()
			case a.multi != 0:
				key.After = "MULTI"
			}
			v.Key, v.Exact = key.String(), key.String()
			if name := a.missing(step); name != "" {
				v.Key = causekey.MissingCommand(name)
			} else if p.reworded != "" { // released baselines have this key, which is not the exact one
				v.Key = causekey.Reworded(p.reworded)
			} else if joined := cmp.Or(p.joined, versionRefused(a.name, step.Text, p), uncodedError(key, &p)); joined.Kind != "" {
				v.Key = joined.String()
			}
			v.Subject, v.Want, v.Got = a.name, safetext.Cut(p.want, maxValue), safetext.Cut(p.got, maxValue)
			v.Title = title(v.Subject, v.Got, v.Want)
			if name := step.Target.Unexecuted; name != "" {
				v.Key, v.Title, v.Follows = causekey.MissingCommand(name), name+": "+causekey.UnknownCommand, true
			}
			v.Value = fingerprint(fmt.Sprint(a.index)+strings.Join(a.cells, ""), p.value)
			v.Parts = partsOf(&a, &p, v, step.Target)
			if a.cell != nil {
				v.Cell = a.shownCell()
				v.Title += fmt.Sprintf("; for %s in the situation %s", v.Cell.Call, v.Cell.Situation)
			}
			if a.options != "" { // a baseline accepts each gained option by itself
				v.Step = fingerprint(v.Step, a.options)[:stepIDLen]
			}
			out = addPart(out, v)
			byMember[v.Exact+v.Step] = append(byMember[v.Exact+v.Step], p.ofMembers(v)...)
		}
	}
	out = separate(out, byMember)
	if out == nil { // nothing but layout differs
		general.Value = fingerprint(step.Target.Lines...)
		out = append(out, general)
	}
	blameEarlier(c, res, step, out)
	return out
}

// partsOf returns [verdict.Cause].Parts for a piece of an answer, whose cause is v.
func partsOf(a *part, p *piece, v verdict.Cause, target *verdict.Answer) string {
	parts, first := p.parts(), strings.Join(a.got[:min(1, len(a.got))], "")
	_, refuses := causekey.ErrorCode(errorText(first))
	unknownValue := strings.Contains(strings.ToLower(first), "unknown") && !ofSyntax.MatchString(first)
	lacksOption := !v.Follows && causekey.SeverityOf(v.Key) == causekey.Missing && !unknownValue
	switch {
	case refuses && (target.NoCommand || target.Unexecuted != "" || lacksOption || saysMissing(first, target.Refusals)):
		parts = []causekey.Part{{Size: causekey.Whole, Value: causekey.Absent}}
	case parts[0].Size == causekey.Slight || p.subject != "" || len(a.want) == 0 || a.want[0] == first:
	default:
		parts[0].Size = causekey.Whole
	}
	var b strings.Builder
	for cell := range strings.SplitSeq(strings.Join(a.cells, " "), " ") { // once if it has no cells
		for _, part := range parts {
			part.Place = fingerprint(v.Step, fmt.Sprint(a.index), cell)
			b.WriteString(part.String() + " ")
		}
	}
	return b.String()
}

// parts takes a piece apart into its fields, words and values.
func (p *piece) parts() (out []causekey.Part) {
	k := causekey.Key{Got: cmp.Or(p.joined.Got, p.class)}
	switch {
	case p.elements != nil:
		return slices.Clone(p.elements)
	case p.reworded != "" || p.joined.Subject == causekey.AnyAddress:
		return []causekey.Part{{Size: causekey.Slight, Value: fingerprint(p.value)}}
	case !k.OfFields():
		return []causekey.Part{{Size: causekey.Inner, Value: fingerprint(p.value)}}
	}
	names, side := p.want, causekey.LacksFields
	if names == noSuchFields {
		names, side = p.got, causekey.ExtraFields
	}
	for name := range strings.SplitSeq(names, ",") {
		out = append(out, causekey.Part{Size: causekey.Slight, Value: fingerprint(side, name)})
	}
	return out
}

// addPart adds a cause, or merges its value into an earlier one with the same exact key and step.
func addPart(list []verdict.Cause, v verdict.Cause) []verdict.Cause {
	i := slices.IndexFunc(list, func(old verdict.Cause) bool { return old.Exact == v.Exact && old.Step == v.Step })
	if i < 0 && (len(list) < maxParts || v.Cell.Call != "") { // a row has a limited number of cells
		return append(list, v)
	}
	if i < 0 {
		i = len(list) - 1
	}
	list[i].Value = fingerprint(list[i].Value, v.Exact, v.Value)
	list[i].Parts += v.Parts
	list[i].Reordered = list[i].Reordered && v.Reordered
	if list[i].Key != v.Key { // it stands for more than wording now
		list[i].Key = list[i].Exact
	}
	return list
}

const stepIDLen = 6

// stepID identifies a step within its case by its text, so that it survives edits elsewhere in the file.
func stepID(c *scenario.Case, step *verdict.Step) string {
	earlier := 0
	for _, st := range c.Steps() {
		if st.Line < step.Line && st.Text() == step.Text {
			earlier++
		}
	}
	return fingerprint(step.Text, fmt.Sprint(earlier))[:stepIDLen]
}

// fingerprint is a short hash of some texts.
func fingerprint(texts ...string) string {
	h := sha256.New()
	for _, t := range texts {
		fmt.Fprintf(h, "%d:%s", len(t), t)
	}
	return hex.EncodeToString(h.Sum(nil)[:4])
}

// varying matches what [safetext.Fold] leaves of paths, dates, durations and hexadecimal ports or addresses.
var varying = []struct {
	pattern *lazyre.Regexp
	with    string
}{
	{lazyre.New(`(^|[\s=(\[:])(?:\.{0,2}/[^\s/,;:)\]]+){2,}/?`), "${1}PATH"},
	{lazyre.New(`\b(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),? )?(?:N )?(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) N`), "N"},
	{lazyre.New(`N:N?[0-9a-f]{1,4}\b`), "N:N"},
	{lazyre.New(`\bN[A-Za-z]{1,2}\d[0-9A-Za-z.]*`), "N"},
	{lazyre.New(`\bN(?:ns|us|µs|ms|s)\b`), "N"},
}

// Stable returns a key that is the same in every run and that fits into a baseline: it has no temporary paths, ports or times, no
// control characters and no field separator, and its length is limited.
func Stable(key string) string {
	key = safetext.Prefix(key, 4*maxKey)
	for _, v := range varying {
		key = v.pattern.ReplaceAllString(key, v.with)
	}
	key = strings.ReplaceAll(safetext.Line(key), " | ", " / ")
	return strings.TrimRight(safetext.Prefix(strings.Join(strings.Fields(key), " "), maxKey), " |")
}
