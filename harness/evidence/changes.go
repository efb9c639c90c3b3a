package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file decides which hits are one change between two releases: those that differ in the same way. A key says too little for that, so
// it also reads their steps. Each hit has one mark, so no hit can join two others that have nothing in common.

// survey is what the causes of a run have in common.
type survey struct {
	swaps  map[string][]string // the commands whose routing has changed in each way
	gained map[string]string   // the mark of each command and option that cells show to be new
	codes  map[string][]string // the commands that gain or lose each error code in a situation
}

func (s *Summary) survey() survey {
	out := survey{map[string][]string{}, map[string]string{}, map[string][]string{}}
	for i := range s.Causes {
		k := causekey.Parse(s.Causes[i].Cause)
		if swap := k.Swap(); swap != "" && !slices.Contains(out.swaps[swap], k.Command()) {
			out.swaps[swap] = append(out.swaps[swap], k.Command())
		}
	}
	for i := range s.Cases {
		for _, d := range s.Cases[i].Differences {
			for _, mark := range codeMarks(d) {
				if !slices.Contains(out.codes[mark], d.Subject) {
					out.codes[mark] = append(out.codes[mark], d.Subject)
				}
			}
			for option := range strings.FieldsSeq(d.Cell.Options) {
				out.gained[d.Subject+" "+option] = d.Subject + " has gained " + d.Cell.Options
			}
		}
	}
	return out
}

var quotesCommand = lazyre.New(`unknown command '([^']+)'|unknown subcommand '([^']+)'\. Try (\w+) HELP`)

// OneSided returns the command that one side refuses as unknown, if that is the difference. In a pipeline, only the error says which it is.
func (h *Hit) OneSided() string {
	switch k, want, got := h.key(), refused(h.Want), refused(h.Got); {
	case (want == "") != (got == ""):
		return want + got
	case k.Got == causekey.UnknownCommand || k.Want == causekey.UnknownCommand:
		return k.Command()
	}
	return ""
}

// refused returns the command that an error calls unknown, or "".
func refused(answer string) string {
	m := quotesCommand.FindStringSubmatch(answer)
	if m == nil {
		return ""
	}
	return strings.ToUpper(cmp.Or(m[1], m[3]+" "+m[2]))
}

// codeMarks names the error codes that only one answer of a cell has, with its situation. ERR says too little.
func codeMarks(d verdict.Cause) (marks []string) {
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

// check names the check that refuses a request in just one release. It is empty unless the error shows which check it is.
func (h *Hit) check() string {
	answers := [2]string{h.Want, h.Got}
	for i, answer := range answers {
		text, _, _ := strings.Cut(answer, " script: ")
		if strings.HasPrefix(text, "-ERR ") && !commonError.MatchString(text) && !strings.Contains(answers[1-i], "ERR ") {
			return []string{"was", "is"}[i] + " refused with " + text
		}
	}
	return ""
}

// changeMark returns what the hits of one entry share. id is the mark that the key alone gives.
func (h *Hit) changeMark(id string, all survey) string {
	k, args := h.key(), h.arguments()
	codes := slices.DeleteFunc(codeMarks(h.Cause), func(mark string) bool { return len(all.codes[mark]) <= many })
	switch {
	case h.Added != "":
		return "the new " + h.Added
	case k.Kind != causekey.Divergence && h.Of.Steps != "": // the step before a crash is a part of its key, and need not matter
		return k.Subject + h.Of.Steps
	case k.Kind != causekey.Divergence, k.Got == causekey.UnknownCommand && k.Want == "", k.Subject == causekey.AnyPayload:
		return id
	case h.OneSided() != "":
		return "the command " + h.OneSided()
	case len(all.swaps[k.Swap()]) > many: // it is routing itself that has changed
		return k.Swap()
	case len(codes) > 0:
		return codes[len(codes)-1]
	case all.gain(h) != "":
		return all.gain(h)
	case strings.HasPrefix(h.Subject, "CONFIG ") && len(args) > 0: // each directive is a command of its own
		return "CONFIG " + args[0]
	case h.check() != "":
		return h.check()
	case k.OfFields():
		return h.Want + h.Got
	case k.Subject == causekey.AnyError:
		return cmp.Or(rewording(h.Want, h.Got), id)
	case k.IsVague() && runsScript(k.Command()) && len(args) > 0:
		return fmt.Sprint(id, args[0], h.trend())
	case k.IsVague():
		return fmt.Sprint(id, h.trend())
	case k.InView():
		return id + h.edit()
	}
	return id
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
