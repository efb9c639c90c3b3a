// Package addition recognizes the differences between two builds that only show a new command, directive or field.
//
// A name is new if the builds' own tables say so. An answer alone never makes it so: a field may appear because some behavior has changed.
//
// Limit: a field that a newly started node lacks is no addition, nor are the new commands of a server without COMMAND.
package addition

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Names are those that the target lists and the reference does not. Commands are in upper case, such as "CLIENT CAPA".
type Names struct{ Commands, Directives, Fields []string }

// The kinds of addition. One of them, a blank and the names make up [verdict.Cause].Added.
const (
	Command   = "command"
	Directive = "directive"
	Field     = "field"
)

func join(kind string, names ...string) string { return kind + " " + strings.Join(names, ",") }

// mostParts is how many causes a step has at most, unless it is a row. The last one then stands for all that is left.
const mostParts = 12

// Mark sets Added in those causes of a step that show nothing but a new name.
func (n Names) Mark(c *scenario.Case, step *verdict.Step, causes []verdict.Cause) {
	if step.Oracle == nil || step.Target == nil || step.Faulty() || len(n.Commands)+len(n.Directives)+len(n.Fields) == 0 {
		return
	}
	listed := sync.OnceValue(func() string { return n.inListings(c, step, causes[0].Subject) })
	for i := range causes {
		v := &causes[i]
		if v.Kind != causekey.Divergence || v.Follows || i >= mostParts-1 && v.Cell.Call == "" {
			continue
		}
		if v.Added = n.asked(v, step.Oracle); v.Added != "" {
			v.AddedInput = true
		} else {
			v.Added = cmp.Or(n.fields(v), listed())
		}
	}
}

var (
	// refusal matches the answers of a server that does not know a name.
	refusal = lazyre.New(`(?im)^\s*-.*(unknown|unsupported|invalid command)|bad directive|^no such directive`)
	word    = lazyre.New(`[\w.-]+`)
)

// asked returns the addition that a request names, if the reference has refused it as unknown. In a pipeline, only the refusal has the name.
func (n Names) asked(v *verdict.Cause, reference *verdict.Answer) string {
	request, answer := cmp.Or(v.Cell.Call, v.Input), cmp.Or(v.Cell.Want, v.Want)
	noEntry := v.Subject == "COMMAND INFO" && (v.Want == "$-1" || v.Want == "_")
	if !refusal.MatchString(answer) && !reference.NoCommand && !noEntry {
		return ""
	}
	if name := firstIn(request+" "+answer, n.Commands); name != "" {
		return join(Command, name)
	}
	if name := firstIn(request+" "+answer, n.Directives); name != "" {
		return join(Directive, name)
	}
	return ""
}

// CommandIn returns the new command that a request names, as in COMMAND INFO, an ACL rule or a script, or "".
func (n Names) CommandIn(request []string) string {
	return firstIn(strings.ReplaceAll(strings.Join(request, " "), " -", " "), n.Commands) // a rule may begin with a minus
}

// firstIn returns the first name of which a text has all words, or "".
func firstIn(text string, names []string) string {
	words := word.FindAllString(strings.ToUpper(text), -1)
	for _, name := range names {
		if !slices.ContainsFunc(strings.Fields(strings.ToUpper(name)), func(w string) bool { return !slices.Contains(words, w) }) {
			return name
		}
	}
	return ""
}

// fields returns the addition of an answer that has further fields, if all of them are new.
func (n Names) fields(v *verdict.Cause) string {
	if name, asked := strings.CutSuffix(v.Want, " is missing"); asked && slices.Contains(n.Fields, name) {
		return join(Field, name)
	}
	names := strings.Split(v.Got, ",")
	isOld := func(name string) bool { return !slices.Contains(n.Fields, name) }
	if !strings.HasPrefix(causekey.Parse(v.Key).Got, causekey.ExtraFields) || slices.ContainsFunc(names, isOld) {
		return ""
	}
	return join(Field, names...)
}
