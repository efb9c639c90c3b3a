package reported

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Origin starts the first comment of an imported case.
const Origin = "Imported from "

// Outcome says how a recorded case relates to its report.
type Outcome uint8

// The outcomes. A later one wins over an earlier one.
const (
	Unchecked    Outcome = iota // the report has no answers
	Reproduced                  // Redis gives every reported answer
	Differs                     // Redis answers otherwise, which may be the bug
	OtherCluster                // an answer shows that the case's cluster is not the report's
)

// Result is the comparison of a recorded case with its report.
type Result struct {
	Outcome Outcome
	// Compared counts the reported answers, and Partial those of which only a part is known.
	Compared, Partial int
	Differences       []Difference
	// Unanswered are the lines of the steps that Redis redirects or refuses to route, and for which the report has no answer.
	Unanswered []int

	path string
}

// Difference is a step that Redis does not answer as reported.
type Difference struct {
	Outcome         Outcome
	Line            int
	Step            string
	Reported, Redis string
}

// Check compares the expected blocks of a case with its reported answers. It returns nil for a case that was not made from a report.
func Check(c *scenario.Case) *Result {
	r := &Result{path: c.Path}
	for _, s := range c.Steps() {
		text, ok := strings.CutPrefix(s.Comment, Prefix)
		if len(s.Expect) == 0 {
			continue
		}
		if !ok {
			if s.Comment == "" && routing.MatchString(s.Expect[0]) {
				r.Unanswered = append(r.Unanswered, s.Line)
			}
			continue
		}
		step := *s
		step.Input = nil // Text would append these further lines to the step's first line
		d := Difference{Line: s.Line, Step: step.Text(), Reported: text, Redis: oneLine(s.Expect)}
		d.compare(commandOf(s), s.Expect)
		if d.Outcome != Reproduced {
			r.Differences = append(r.Differences, d)
		}
		if strings.HasSuffix(text, More) {
			r.Partial++
		}
		r.Compared++
		r.Outcome = max(r.Outcome, d.Outcome)
	}
	if r.Compared == 0 && (len(c.Comments) == 0 || !strings.HasPrefix(c.Comments[0], Origin)) {
		return nil
	}
	return r
}

func oneLine(lines []string) string {
	return strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
}

// commandOf returns the first two words of a step in upper case.
func commandOf(s *scenario.Step) string {
	var words []string
	for _, w := range s.Words[:min(2, len(s.Words))] {
		words = append(words, strings.ToUpper(w.String()))
	}
	return strings.Join(words, " ")
}

var (
	// routing matches the errors that depend on the cluster and its set-up rather than on the command. It captures a redirect's target.
	routing = lazyre.New(`^-(?:ERR )?(?:(MOVED|ASK)\b(?: \d+ (\S+))?|(CLUSTERDOWN|TRYAGAIN|READONLY|MASTERDOWN|NOSCRIPT|NOAUTH)|` +
		`(?i:(unknown node|I don't know about node|unknown command|Function not found|.* cluster support disabled)|.* (in cluster mode)))`)
	lacksCommand   = lazyre.New(`(?i)^(ERR )?(unknown|unsupported) (sub)?command`)
	listingCommand = lazyre.New(`^CLUSTER (NODES|SLOTS|SHARDS|REPLICAS|SLAVES)$`)
	fieldsCommand  = lazyre.New(`^(CLUSTER INFO|INFO)( |$)`)
	// ClusterField matches the fields of INFO and CLUSTER INFO that describe the topology.
	ClusterField = lazyre.New(`^(cluster_(state|slots_(assigned|ok)|known_nodes|size|enabled)|role|master_link_status)$`)
)

// compare sets the outcome of a step, and shortens the two answers to what differs where it can.
func (d *Difference) compare(command string, block []string) {
	want, partial := Parse(d.Reported)
	got := ofBlock(block)
	isError := func(tokens []Token) bool { return len(tokens) == 1 && tokens[0].Kind == Error }
	switch {
	case sameValue(command, want, partial, got):
		d.Outcome = Reproduced
	case isError(want) && lacksCommand.MatchString(want[0].Text): // no difference in topology explains an unknown command
		d.Outcome = Differs
	case route(want, partial) != route(got, partial):
		d.Outcome = OtherCluster
	case isError(want) || isError(got):
		d.Outcome = Differs
	case listingCommand.MatchString(command):
		d.compareMembers(got)
	case fieldsCommand.MatchString(command):
		d.compareFields(got)
	case command == "ROLE" && len(want) > 1 && len(got) > 1 && want[1].Text != got[1].Text:
		d.Outcome = OtherCluster
	default:
		d.Outcome = Differs
	}
}

// route returns the part of a routing error that depends on the cluster, such as the kind and the address of a redirect, or "" for any other answer. If
// the report has shortened the answer, the address is left out.
func route(tokens []Token, shortened bool) string {
	if len(tokens) != 1 || tokens[0].Kind != Error {
		return ""
	}
	m := routing.FindStringSubmatch("-" + tokens[0].Text)
	if m == nil {
		return ""
	}
	if shortened {
		m[2] = ""
	}
	return strings.ToLower(strings.Join(m[1:], " "))
}

// textLines returns the lines of the texts in an answer.
func textLines(tokens []Token) (lines []string) {
	for _, t := range tokens {
		lines = append(lines, strings.Split(t.Text, "\n")...)
	}
	return lines
}

// compareMembers checks that each node of a reported listing, such as CLUSTER NODES, is in Redis's listing with the same role and slots. Redis may list
// more nodes, because a report often shows only some.
func (d *Difference) compareMembers(got []Token) {
	members := Members(got)
	for _, line := range textLines(got) {
		if m, usable := NodesLine(line); usable {
			members = append(members, m)
		}
	}
	var described []string
	for _, m := range members {
		described = append(described, m.Describe(func(id string) string { return strings.TrimSuffix(strings.TrimPrefix(id, "$"), ".id") }))
	}
	reported := strings.Split(d.Reported, MemberSeparator)
	if strings.HasSuffix(d.Reported, More) {
		reported = reported[:len(reported)-1]
	}
	missing := slices.DeleteFunc(slices.Clone(reported), func(m string) bool { return slices.Contains(described, m) })
	if len(missing) == 0 {
		d.Outcome = Reproduced
		return
	}
	others := slices.DeleteFunc(described, func(m string) bool { return slices.Contains(reported, m) })
	d.Outcome, d.Reported = OtherCluster, strings.Join(missing, MemberSeparator)
	if len(others) > 0 {
		d.Redis = strings.Join(others, MemberSeparator)
	}
}

func (d *Difference) compareFields(got []Token) {
	recorded := Fields(textLines(got))
	var want, have []string
	d.Outcome = Reproduced
	for word := range strings.FieldsSeq(strings.TrimSuffix(d.Reported, More)) {
		name, value, _ := strings.Cut(word, ":")
		other, ok := recorded[name]
		if strings.HasPrefix(value, "keys=") { // what follows the number of keys depends on the time and the release
			value, _, _ = strings.Cut(value, ",")
			other, _, _ = strings.Cut(other, ",")
		}
		if ok && (Token{Bare, value}).matches(Token{Bare, other}, false) {
			continue
		}
		want, have = append(want, word), append(have, name+":"+recorded[name])
		d.Outcome = max(d.Outcome, Differs)
		if ClusterField.MatchString(name) {
			d.Outcome = OtherCluster
		}
	}
	d.Reported, d.Redis = strings.Join(want, " "), strings.Join(have, " ")
}

// A result shows this many differences, and this many bytes of an answer.
const maxShown, maxAnswer = 10, 200

// String lists the differences, and ends with a line that gives the outcome.
func (r *Result) String() string {
	var b strings.Builder
	worst := slices.DeleteFunc(slices.Clone(r.Differences), func(d Difference) bool { return d.Outcome != r.Outcome })
	for _, d := range worst[:min(maxShown, len(worst))] {
		fmt.Fprintf(&b, "%s:%d: %s\n  reported  %s\n  Redis     %s\n", r.path, d.Line, safetext.Cut(d.Step, maxAnswer),
			safetext.Cut(d.Reported, maxAnswer), safetext.Cut(d.Redis, maxAnswer))
	}
	for _, line := range r.Unanswered[:min(maxShown, len(r.Unanswered))] {
		fmt.Fprintf(&b, "%s:%d: warning: Redis does not run this command here, and the report shows no answer to it\n", r.path, line)
	}
	b.WriteString(r.path + ": ")
	switch r.Outcome {
	case Unchecked:
		b.WriteString("the report has no answers to check the case with; read Redis's answers yourself")
	case Reproduced:
		fmt.Fprintf(&b, "the report is reproduced: Redis gives %d of %d reported answers", r.Compared, r.Compared)
		if r.Partial > 0 {
			fmt.Fprintf(&b, ", %d of them compared in part", r.Partial)
		}
	case Differs:
		fmt.Fprintf(&b, "Redis answers otherwise at %d of %d reported steps, which may be the bug", len(worst), r.Compared)
	case OtherCluster:
		fmt.Fprintf(&b, "the cluster is not the report's at %d of %d reported steps. Import again with --topology or with the steps that "+
			"the report leaves out (see import --help). If that answer is the bug, delete the step's comment", len(worst), r.Compared)
	}
	return b.String()
}
