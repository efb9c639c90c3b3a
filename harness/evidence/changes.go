package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// This file decides which hits are one change between two releases. A key says too little for that, so it also reads their steps.

// survey is what the causes of a run have in common.
type survey struct {
	swaps    map[string][]string // the commands whose routing has changed in each way
	oneSided map[string]bool     // the checks that refuse a request which the other release lets pass
	gained   map[string]string   // the mark of each command and option that cells show to be new
	general  map[string]bool     // the rewordings that are not confined to the commands of one data type
	inTable  map[string]bool     // the commands that only one release has, or whose number of arguments has changed
	codes    map[string][]string // the commands that gain or lose each error code in a situation
}

func (s *Summary) survey() survey {
	out := survey{map[string][]string{}, map[string]bool{}, map[string]string{}, s.generalRewordings(), map[string]bool{}, map[string][]string{}}
	for i := range s.Causes {
		k := causekey.Parse(s.Causes[i].Cause)
		if swap := k.Swap(); swap != "" && !slices.Contains(out.swaps[swap], k.Command()) {
			out.swaps[swap] = append(out.swaps[swap], k.Command())
		}
	}
	for i := range s.Cases {
		for _, d := range s.Cases[i].Differences {
			if name := d.inTable(); name != "" {
				out.inTable[name] = true
			}
			for _, mark := range d.codeMarks() {
				if !slices.Contains(out.codes[mark], d.Subject) {
					out.codes[mark] = append(out.codes[mark], d.Subject)
				}
			}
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

var quotesCommand = lazyre.New(`unknown command '([^']+)'`)

// OneSided returns the command that only one side knows, if that is the difference. In a pipeline, only the error says which it is.
func (d *Difference) OneSided() string {
	want, got := quotesCommand.FindStringSubmatch(d.Want), quotesCommand.FindStringSubmatch(d.Got)
	switch k := d.key(); {
	case (want == nil) != (got == nil):
		return strings.ToUpper(append(want, got...)[1])
	case k.Got == causekey.UnknownCommand || k.Want == causekey.UnknownCommand:
		return k.Command()
	}
	return ""
}

var arityLine = lazyre.New(`^\W*(\w+)\.arity:(-?\d+)`)

// inTable returns the command that only one side knows, or to which the sides give different numbers of arguments.
func (d *Difference) inTable() string {
	want, got := arityLine.FindStringSubmatch(d.Want), arityLine.FindStringSubmatch(d.Got)
	if want != nil && got != nil && want[1] == got[1] && want[2] != got[2] {
		return strings.ToUpper(got[1])
	}
	return d.OneSided()
}

// about returns such a command, if a hit sends it or asks about it.
func (all survey) about(h *Hit) string {
	called, _, _ := strings.Cut(h.Cell.Call, " ")
	names := []string{h.inTable(), h.Subject, called}
	if args := h.arguments(); len(args) > 0 && strings.HasPrefix(h.Subject, "COMMAND ") {
		names = append(names, strings.ToUpper(args[0]))
	}
	return cmp.Or(slices.DeleteFunc(names, func(name string) bool { return !all.inTable[name] })...)
}

// codeMarks names the error codes that only one answer of a cell has, with its situation. ERR says too little.
func (d *Difference) codeMarks() (marks []string) {
	want, _ := causekey.ErrorCode(d.Want)
	got, _ := causekey.ErrorCode(d.Got)
	for i, code := range []string{want, got} {
		if code != "" && code != "ERR" && want != got && d.Cell.Call != "" {
			marks = append(marks, fmt.Sprint([]string{"lost ", "gained "}[i], code, " in ", d.Cell.Situation))
		}
	}
	return marks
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
var commonError = lazyre.New(`syntax error$|not an integer|not a valid|out of range|no such key|unknown command`)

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
	case all.gain(h) != "" || all.about(h) != "" || h.Subject == "CONFIG SET":
	case causekey.Parse(h.Cause).Subject == causekey.AnyPayload: // a wrong checksum gets the same error as a later version
	case checks[1] != "" && all.oneSided[checks[1]]:
		return checks[1:]
	case checks[0] != "" && all.oneSided[checks[0]]:
		return append(marks, checks[0])
	}
	return marks
}

// changeMarks returns the marks of a hit; see [joinMarked]. id is the one that its key gives it.
func (h *Hit) changeMarks(id string, all survey) []string {
	k, args := h.key(), h.arguments()
	common := len(all.swaps[k.Swap()]) > many // it is routing itself that has changed
	codes := slices.DeleteFunc(h.codeMarks(), func(mark string) bool { return len(all.codes[mark]) <= many })
	switch {
	case h.ofTable(), len(all.inTable) == 1 && all.about(h) != "": // a single command explains the table
		return []string{"the table of commands"}
	case all.about(h) != "":
		return []string{id, "the command " + all.about(h)}
	case common && h.Cell.Call != "": // a cell has two replies in a transaction
		row := fmt.Sprint(h.In.Case, h.Line)
		return []string{k.Swap(), row + h.Cell.Situation + h.Cell.Call, row + k.Got}
	case common:
		return []string{k.Swap()}
	case len(codes) > 0:
		return append(codes, id)
	case all.gain(h) != "":
		return []string{all.gain(h)}
	case strings.HasPrefix(h.Subject, "CONFIG ") && len(args) > 0: // each directive is a command of its own
		return []string{"CONFIG " + args[0]}
	case k.OfFields() || h.Want == "the end" && strings.Contains(h.Got, ":"):
		names := h.Got
		if strings.HasPrefix(k.Got, causekey.LacksFields) {
			names = h.Want
		}
		return []string{id, fieldMark(names)}
	case k.Subject == causekey.AnyError:
		return h.wordingMarks(id, all)
	case k.InView():
		return h.stateMarks(id + h.edit())
	case k.IsVague() && runsScript(k.Command()) && len(args) > 0:
		return h.stateMarks(fmt.Sprint(id, args[0], h.trend()))
	case k.IsVague():
		return h.stateMarks(fmt.Sprint(id, h.trend()))
	case k.OfState() || k.Anywhere() || k.Kind != causekey.Divergence || runsScript(k.Command()):
		return h.stateMarks(id)
	}
	return append(h.stateMarks(id), fmt.Sprint(k.Command(), causekey.Options(args)))
}

// family matches the first two words of a longer name.
var family = lazyre.New(`^[a-z]+[-_][a-z]+[-_]`)

// fieldMark returns the mark of the first field in a line or a list, which it shares with the others of its family.
func fieldMark(text string) string {
	return "the field " + cmp.Or(family.FindString(text), text[:strings.IndexAny(text+",", ",:")])
}

var wholeTable = lazyre.New(`^COMMAND( COUNT| DOCS| INFO| LIST)?$`)

// ofTable reports whether a hit is in the list of all commands, and not in the entry of one that both releases have.
func (h *Hit) ofTable() bool {
	longer := strings.HasPrefix(h.Got, "*") || strings.HasPrefix(h.Got, "%") || strings.HasPrefix(h.Got, ":")
	return wholeTable.MatchString(h.Subject) && (longer && h.Cell.Call == h.Subject || strings.Contains(h.Want+h.Got, ".arity"))
}

// stateMarks adds to a mark those by which two steps show one change of the state: the same words change, the same fact moves the same
// way, or the same unusual packet came before.
func (h *Hit) stateMarks(id string) []string {
	k, marks := h.key(), []string{id}
	if words := h.edit(); words != "" && k.Want == "" && k.Kind == causekey.Divergence {
		marks = append(marks, words)
	}
	if k.AfterUnusual() {
		marks = append(marks, "after "+k.After)
	}
	if k.Subject = cmp.Or(h.Calls(), k.Subject); k.Fact() != "" {
		marks = append(marks, fmt.Sprint(k.Fact(), h.trend()))
	}
	return marks
}

// whose matches numbers and the names of nodes. It leaves "port" of "$a.port".
var whose = lazyre.New(`\$\w+\.|\b[0-9a-f]{40}\b|-?[0-9]+`)

// edit names the words that a line has lost and gained. It is empty if only numbers and nodes differ.
func (h *Hit) edit() string {
	words := func(line string) string { return strings.ReplaceAll(whose.ReplaceAllString(line, ""), ",", " ") }
	_, lost, gained := edit(words(h.Want), words(h.Got))
	if text := fmt.Sprint(lost, gained); strings.ContainsFunc(text, unicode.IsLetter) {
		return text
	}
	return ""
}

// compound matches the name of a field, a flag or a directive, which is too particular to show by chance.
var compound = lazyre.New(`[a-z]{2,}([-_][a-z]{2,})+`)

// nameMarks returns a mark for each such name that only one answer has in the part that a hit is about. An error only quotes names.
func (h *Hit) nameMarks() (marks []string) {
	want, got := h.Want, h.Got
	for _, text := range []string{want, got} {
		if name, missing := strings.CutSuffix(text, " is missing"); missing { // a filter has asked for the field
			return []string{fieldMark(name)}
		}
	}
	if strings.HasPrefix(want, "*") && strings.HasPrefix(got, "*") { // the difference is among the elements
		_, _, w, g := h.step().Sides()
		want, got = strings.Join(w, " "), strings.Join(g, " ")
	}
	for side, texts := range map[string][2]string{"lost ": {want, got}, "gained ": {got, want}} {
		for _, name := range compound.FindAllString(texts[0], -1) {
			if !strings.Contains(texts[1], name) && !slices.Contains(marks, side+name) {
				marks = append(marks, side+name)
			}
		}
	}
	if len(marks) > 2 || h.Cell.Call != "" || strings.HasPrefix(want, "-") || strings.HasPrefix(got, "-") {
		return nil
	}
	return marks
}

func runsScript(command string) bool {
	return strings.HasPrefix(command, "EVAL") || strings.HasPrefix(command, "FCALL")
}

var callsCluster = lazyre.New(`(?i)redis\.call\('cluster', '([\w-]+)'`)

// Calls returns the subcommand of CLUSTER that a hit's script calls, if there is just one. It is empty for any other step.
func (h *Hit) Calls() string {
	calls := callsCluster.FindAllStringSubmatch(h.step().Text, -1)
	if len(calls) != 1 || !runsScript(h.key().Command()) {
		return ""
	}
	return "CLUSTER " + strings.ToUpper(calls[0][1])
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
func (h *Hit) arguments() (out []string) {
	text, name := cmp.Or(h.Cell.Call, h.step().Text), causekey.Key{Subject: h.Subject}.Command()+" "
	for len(text) >= len(name) && !strings.EqualFold(text[:len(name)], name) {
		text = text[1:]
	}
	line, _, _ := strings.Cut(text[min(len(name), len(text)):], "\n")
	words, _, _ := scenario.ParseWords(line) // a line that was cut inside a word has none
	for _, w := range words {
		literal, ok := w.Literal()
		if !ok {
			literal = w.String()
		}
		out = append(out, literal)
	}
	return out
}

// Request names what a hit has asked: the call of a cell, CONFIG with its directive, or else the command or verb.
func (h *Hit) Request() string {
	if args := h.arguments(); h.Cell.Call == "" && strings.HasPrefix(h.Subject, "CONFIG ") && len(args) > 0 {
		return h.Subject + " " + args[0]
	}
	return cmp.Or(h.Cell.Call, h.Subject)
}

// trend is 1 if a number has grown, -1 if it has fallen, and 0 for other answers.
func (h *Hit) trend() int {
	want, wantErr := strconv.Atoi(strings.Trim(h.Want, `:"`))
	got, gotErr := strconv.Atoi(strings.Trim(h.Got, `:"`))
	if wantErr != nil || gotErr != nil {
		return 0
	}
	return cmp.Compare(got, want)
}
