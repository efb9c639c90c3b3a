package evidence

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// This file decides which hits are one change between two releases. A key says too little for that, so it also reads their steps.

// survey is what the causes of a run have in common.
type survey struct {
	swaps  map[string][]string // the commands whose routing has changed in each way
	lifted map[string]bool     // each [refusal] that has become a value
}

func (s *Summary) survey() survey {
	out := survey{map[string][]string{}, map[string]bool{}}
	for i := range s.Causes {
		k := causekey.Parse(s.Causes[i].Cause)
		if swap := k.Swap(); swap != "" && !slices.Contains(out.swaps[swap], k.Command()) {
			out.swaps[swap] = append(out.swaps[swap], k.Command())
		}
		if _, isError := causekey.ErrorCode(k.Got); !isError && strings.HasPrefix(k.Want, "-ERR") {
			out.lifted[refusal(k)] = true
		}
	}
	return out
}

// refusal is the mark of the calls that a command has rejected with one error, as it does those with a new option.
func refusal(k causekey.Key) string { return k.Command() + " was refused with " + k.Want }

// changeMarks returns the marks of a hit; see [joinMarked]. id is the one that its key gives it.
func (h *Hit) changeMarks(id string, vague bool, all survey) []string {
	k, args := causekey.Parse(h.Cause), h.arguments()
	common := len(all.swaps[k.Swap()]) > maxVague // it is routing itself that has changed
	refused := refusal(causekey.Parse(cmp.Or(h.Exact, h.Cause)))
	lifted := h.Cell.Call != "" && all.lifted[refused]
	isScript, isConfig := strings.HasPrefix(k.Command(), "EVAL"), strings.HasPrefix(h.Subject, "CONFIG ")
	if swapped := all.swaps[k.Swap()]; k.Reroutes() && len(swapped) == 2 && slices.Contains(swapped, "EXEC") {
		id = k.Swap() // EXEC is routed as one command with all the keys
	}
	switch {
	case common && h.Cell.Call != "": // a cell has two replies in a transaction
		row := fmt.Sprint(h.In.Case, h.Line)
		return []string{k.Swap(), row + h.Cell.Situation + h.Cell.Call, row + k.Got}
	case common:
		return []string{k.Swap()}
	case k.Subject == causekey.AnyError && lifted && !isConfig:
		return []string{refused}
	case k.Subject == causekey.AnyError:
		return []string{cmp.Or(rewording(h.Want, h.Got), id)}
	case k.InView():
		_, w, g := edit(h.Want, h.Got)
		return []string{id + whose.ReplaceAllString(fmt.Sprint(w, g), "")}
	case isConfig && len(args) > 0: // each directive is a command of its own
		return []string{id + args[0]}
	case vague && isScript && len(args) > 0:
		script := fmt.Sprint(args, h.trend())
		if strings.Contains(args[0], "redis.call('") { // the script itself says what it asks
			script = fmt.Sprint(args[0], h.trend())
		}
		return []string{id, script + " answered " + h.Want, script + " answers " + h.Got}
	case vague && h.trend() != 0 && h.scene().event != "":
		return []string{id, fmt.Sprintf("%s after %s, %d", k.Command(), h.scene().event, h.trend())}
	case vague || isScript || args == nil:
		return []string{id}
	case lifted:
		return append(formMarks(k, args), id, refused)
	}
	return append(formMarks(k, args), id)
}

// formMarks returns the marks of a form of a call that one release refuses. It gets another error, or another value, in each situation.
func formMarks(k causekey.Key, args []string) (marks []string) {
	form := fmt.Sprint(k.Command(), causekey.Options(args), len(args))
	byTarget, byReference := k.Refusals()
	if byTarget {
		marks = append(marks, form+" is refused with "+k.Got)
	}
	if byTarget && !k.Reroutes() {
		marks = append(marks, form+" is refused")
	}
	if byReference && !k.Reroutes() {
		marks = append(marks, form+" was refused")
	}
	return marks
}

// edit returns the words in which two lines differ, and the word before them.
func edit(want, got string) (before string, w, g []string) {
	w, g = strings.Fields(want), strings.Fields(got)
	for len(w) > 0 && len(g) > 0 && w[0] == g[0] {
		before, w, g = w[0], w[1:], g[1:]
	}
	for len(w) > 0 && len(g) > 0 && w[len(w)-1] == g[len(g)-1] {
		w, g = w[:len(w)-1], g[:len(g)-1]
	}
	return before, w, g
}

// rewording names the edit between two sentences. It is empty if only names and numbers differ.
func rewording(want, got string) string {
	fold := func(s string) string { return particular.ReplaceAllString(quoted.ReplaceAllString(s, "''"), "N") }
	before, w, g := edit(fold(want), fold(got))
	switch {
	case len(w)+len(g) == 0:
		return ""
	case len(g) == 0 && strings.HasSuffix(before, ":"): // a label has lost its value, whatever that was
		return before
	}
	return fmt.Sprint(before, w, g)
}

var (
	// whose matches numbers and the names of nodes. It leaves "port" of "$a.port".
	whose    = regexp.MustCompile(`\$\w+\.|\b[0-9a-f]{40}\b|[0-9]+`)
	quoted   = regexp.MustCompile(`'[^']*'`)
	argument = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\S+`)
)

// step returns the step that shows a hit, or an empty one if the summary does not have it.
func (h *Hit) step() *StepEntry {
	for _, p := range h.In.Phases {
		if i := slices.IndexFunc(p.Bad, func(s StepEntry) bool { return s.Line == h.Line }); i >= 0 {
			return &p.Bad[i]
		}
	}
	return new(StepEntry)
}

// arguments returns those of the command that shows a hit. It is nil if there are none, or if the step does not name that command.
func (h *Hit) arguments() []string {
	text := cmp.Or(h.Cell.Call, h.step().Text)
	_, rest, _ := strings.Cut(text, causekey.Key{Subject: h.Subject}.Command()+" ")
	return argument.FindAllString(rest, -1)
}

// trend is 1 if a number has grown, -1 if it has fallen, and 0 for other answers.
func (h *Hit) trend() int { return cmp.Compare(h.growth(), 0) }

func (h *Hit) growth() int {
	want, wantErr := strconv.Atoi(strings.Trim(h.Want, `:"`))
	got, gotErr := strconv.Atoi(strings.Trim(h.Got, `:"`))
	if wantErr != nil || gotErr != nil {
		return 0
	}
	return got - want
}

// firstKeySpec has the first key specification of each command that takes keys.
var firstKeySpec = sync.OnceValue(func() map[string]commands.KeySpec {
	specs := map[string]commands.KeySpec{}
	for _, info := range commands.Table() {
		if len(info.KeySpecs) > 0 {
			spec := info.KeySpecs[0]
			if slices.Contains(info.Flags, "write") { // XREADGROUP calls its keys read-only
				spec.Flags = nil
			}
			specs[strings.ToUpper(info.Name)] = spec
		}
	}
	return specs
})

// operand returns the first key of a hit's command and whether it may write it. Of a command that takes no keys, it returns the first argument.
func (h *Hit) operand() (name string, writes bool) {
	args := h.arguments()
	spec, keyed := firstKeySpec()[causekey.Key{Subject: h.Subject}.Command()]
	at := max(spec.Index-1, slices.Index(args, spec.Keyword)+1) + spec.FirstKey
	if at >= len(args) || spec.FirstKey > 0 && args[at-1] == "0" {
		return "", false
	}
	return args[at], keyed && !slices.Contains(spec.Flags, "RO")
}

// followRefusals moves to the end each hit that reads a key or a directive which an earlier step has written on one side only. It gives it
// the marks of that step.
func followRefusals(hits Hits, marks [][]string) (Hits, [][]string) {
	type object struct {
		in   *CaseEntry
		name string
	}
	written, read := map[object][]int{}, make([]object, len(hits))
	for i, h := range hits {
		name, writes := h.operand()
		byTarget, byReference := causekey.Parse(h.Cause).Refusals()
		switch {
		case name == "" || h.Cell.Call != "" || h.Follows:
		case byTarget && h.Want == "+OK" || byReference && h.Got == "+OK" || writes && byTarget != byReference:
			written[object{h.In, name}] = append(written[object{h.In, name}], i)
		case !byTarget && !byReference && h.Of.Kind == causekey.Divergence && !causekey.Parse(h.Cause).Anywhere():
			read[i] = object{h.In, name}
		}
	}
	var first, last Hits
	var firstMarks, lastMarks [][]string
	for i, h := range hits {
		writes := written[read[i]]
		if at := slices.IndexFunc(writes, func(w int) bool { return hits[w].Line < h.Line }); at >= 0 {
			last, lastMarks = append(last, h), append(lastMarks, marks[writes[at]])
		} else {
			first, firstMarks = append(first, h), append(firstMarks, marks[i])
		}
	}
	return append(first, last...), append(firstMarks, lastMarks...)
}
