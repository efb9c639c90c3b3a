package evidence

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// This file decides which hits are one change between two releases. A key says too little for that, so it also reads their steps.

// survey is what the causes of a run have in common.
type survey struct {
	swaps    map[string][]string // the commands whose routing has changed in each way
	oneSided map[string]bool     // the checks that refuse a request which the other release lets pass
	gained   map[string]string   // the mark of each command and option that cells show to be new
	general  map[string]bool     // the rewordings that are not confined to the commands of one data type
}

func (s *Summary) survey() survey {
	out := survey{map[string][]string{}, map[string]bool{}, map[string]string{}, s.generalRewordings()}
	for i := range s.Causes {
		k := causekey.Parse(s.Causes[i].Cause)
		if swap := k.Swap(); swap != "" && !slices.Contains(out.swaps[swap], k.Command()) {
			out.swaps[swap] = append(out.swaps[swap], k.Command())
		}
	}
	for i := range s.Cases {
		for _, d := range s.Cases[i].Differences {
			for side, name := range d.checks() {
				out.oneSided[name] = out.oneSided[name] || !strings.Contains([]string{d.Got, d.Want}[side], "ERR ")
			}
			for option := range strings.FieldsSeq(d.Cell.Options) {
				out.gained[d.Subject+" "+option] = d.Subject + " has gained " + d.Cell.Options
			}
		}
	}
	return out
}

// gain returns the mark of the new option that makes a hit differ, or "".
func (all survey) gain(h *Hit) string {
	options := strings.Fields(h.Cell.Options)
	if len(options) == 0 && strings.HasPrefix(h.Want, "-") {
		options = h.arguments()
	}
	for _, option := range options {
		if mark := all.gained[causekey.Key{Subject: h.Subject}.Command()+" "+strings.ToUpper(option)]; mark != "" {
			return mark
		}
	}
	return ""
}

// commonError matches the errors that many checks give.
var commonError = regexp.MustCompile(`syntax error$|not an integer|not a valid|out of range|no such key|unknown command`)

// These match the errors of a server that executes no command at all, and those of a request that names none.
var (
	earlyRefusal  = regexp.MustCompile(`^-(NOAUTH|LOADING|BUSY|MASTERDOWN) `)
	notDispatched = regexp.MustCompile(`^-"?ERR (unknown (sub)?command '|wrong number of arguments for)`)
)

// checks names the checks that refuse a hit's request in the old and in the new release. A name is empty unless the error shows which
// check it is.
func (d *Difference) checks() (names [2]string) {
	for i, answer := range []string{d.Want, d.Got} {
		if text, _, _ := strings.Cut(answer, " script: "); strings.HasPrefix(text, "-ERR ") && !commonError.MatchString(text) {
			names[i] = []string{"was", "is"}[i] + " refused with " + text
		}
	}
	return names
}

// withChecks adds the check that refuses a hit's request to its marks, if that also refuses some that the other release lets pass. A new
// check hides whatever else has changed for the request, so it is then the only mark.
func (h *Hit) withChecks(marks []string, all survey) []string {
	switch checks := h.checks(); {
	case all.gain(h) != "" || h.Subject == "CONFIG SET":
	case causekey.Parse(h.Cause).Subject == causekey.AnyPayload: // a wrong checksum gets the same error as a later version
	case checks[1] != "" && all.oneSided[checks[1]]:
		return checks[1:]
	case checks[0] != "" && all.oneSided[checks[0]]:
		return append(marks, checks[0])
	}
	return marks
}

// changeMarks returns the marks of a hit; see [joinMarked]. id is the one that its key gives it.
func (h *Hit) changeMarks(id string, vague bool, all survey) []string {
	k, args := causekey.Parse(h.Cause), h.arguments()
	common := len(all.swaps[k.Swap()]) > maxVague // it is routing itself that has changed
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
	case all.gain(h) != "":
		return []string{all.gain(h)}
	case isConfig && len(args) > 0: // each directive is a command of its own
		return []string{"CONFIG " + args[0]}
	case strings.HasPrefix(k.Got, causekey.ExtraFields) || h.Want == "the end" && strings.Contains(h.Got, ":"):
		return []string{id, "the field " + h.Got[:strings.IndexAny(h.Got+",", ",:")]}
	case k.Subject == causekey.AnyError:
		return h.wordingMarks(id, all)
	case earlyRefusal.MatchString(h.Got) && notDispatched.MatchString(h.Want):
		return []string{id, h.Got + " before the command is looked up"}
	case h.flagMarks() != nil && (k.Anywhere() || strings.HasPrefix(k.Subject, "recv ")):
		return append(h.flagMarks(), id)
	case k.InView():
		_, w, g := edit(h.Want, h.Got)
		return []string{id + whose.ReplaceAllString(fmt.Sprint(w, g), "")}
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

// whose matches numbers and the names of nodes. It leaves "port" of "$a.port".
var whose = regexp.MustCompile(`\$\w+\.|\b[0-9a-f]{40}\b|[0-9]+`)

// flagMarks returns the mark of the flags that a packet has lost and gained, if a hit is about those.
func (h *Hit) flagMarks() []string {
	_, want, got := edit(h.Want, h.Got)
	if len(want) != 1 || len(got) != 1 || !strings.HasPrefix(want[0], "flags=") || !strings.HasPrefix(got[0], "flags=") {
		return nil
	}
	_, lost, gained := edit(strings.ReplaceAll(want[0], ",", " "), strings.ReplaceAll(got[0], ",", " "))
	return []string{fmt.Sprint("the flags of a packet", lost, gained)}
}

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
	return wordsOf(rest)
}

// Request names what a hit has asked: the call of a cell, CONFIG with its directive, or else the command or verb.
func (h *Hit) Request() string {
	if args := h.arguments(); h.Cell.Call == "" && strings.HasPrefix(h.Subject, "CONFIG ") && len(args) > 0 {
		return h.Subject + " " + args[0]
	}
	return cmp.Or(h.Cell.Call, h.Subject)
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
