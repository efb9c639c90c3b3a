package verb

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Op is the action of a parsed step, with its arguments. Words that may contain references, such as $a.id, are expanded only when the step
// runs. Each Op is a pointer to a type declared next to its verb.
//
// An op may also implement the optional interfaces below.
type Op interface {
	isOp()
}

type (
	// A namer is an [Op] that refers to nodes or puppets by name.
	namer interface{ names() []string }
	// A checker is an [Op] whose arguments can be validated only in a dry run, which has placeholders for ids and ports.
	checker interface {
		check(r *dryRun, actor string) error
	}
	// A describer is an [Op] with a more specific label than its verb, such as "wait CLUSTER INFO".
	describer interface{ describe() string }
	// A guarded op sends nodes data that the loopback guard must allow; see FirstForbidden.
	guarded interface {
		allowed(r *dryRun, actor string, g loopback.Guard) error
	}
)

// Reading is a parsed step.
type Reading struct {
	Step *scenario.Step
	// Actor is the node or puppet that the step addresses, or the verb if the step begins with one, as "kill a" does. Conn is the name of
	// the connection, such as x in "a/x GET k".
	Actor, Conn string
	Verb        *Verb // nil if the verb is unknown
	Op          Op    // nil if Err is set
	Err         error // starts with the step's verb
}

// Read parses every step of a case.
func Read(c *scenario.Case) []*Reading {
	puppets := map[string]bool{}
	var out []*Reading
	for _, st := range c.Steps() {
		r := readStep(st, puppets)
		if p, isPuppet := r.Op.(*StartPuppet); isPuppet {
			puppets[p.Name] = true
		}
		out = append(out, r)
	}
	fillWindows(out)
	return out
}

// ReadStep parses a step that addresses no puppet.
func ReadStep(st *scenario.Step) *Reading { return readStep(st, nil) }

var keywords = scenario.Keywords()

func readStep(st *scenario.Step, puppets map[string]bool) *Reading {
	out := &Reading{Step: st}
	out.Actor, out.Conn = st.Conn()
	first := ""
	if len(st.Words) > 0 {
		first, _ = st.Words[0].Literal()
	}
	r := &reader{step: st, words: st.Words}
	switch {
	case slices.Contains(keywords, st.Actor):
		if out.Verb = findVerb(OnLine, st.Actor); out.Verb == nil {
			out.Err = fmt.Errorf("%s: this verb cannot be used with real nodes; want one of: %s", st.Actor, verbNames(OnLine))
			return out
		}
	case puppets[out.Actor]:
		place := OnPuppet
		if out.Conn != "" {
			place = OnClient
		}
		if out.Verb = findVerb(place, first); out.Verb == nil {
			out.Err = fmt.Errorf("puppet %s: unknown verb %q%s; want one of: %s", out.Actor, first, hint(first, verbNames(place)),
				verbNames(place))
			return out
		}
		r.words = st.Words[1:]
	default:
		if out.Verb = findVerb(OnNode, first); out.Verb != nil {
			r.words = st.Words[1:]
		} else {
			out.Verb = verbCommand
		}
	}
	if len(st.Input) > 0 && !out.Verb.lines {
		r.fail("takes no input lines, but found %q", st.Input[0])
	}
	op := out.Verb.read(r)
	if r.err != nil {
		out.Err = fmt.Errorf("%s: %w", out.Name(), r.err)
		return out
	}
	out.Op = op
	return out
}

// Name identifies the step in errors: its actor, if it has one, and its verb.
func (r *Reading) Name() string {
	switch {
	case r.Verb == verbCommand:
		return r.Step.Actor
	case r.Verb.Where == OnLine:
		return r.Verb.Name
	default:
		return r.Step.Actor + " " + r.Verb.Name
	}
}

// Fixed returns how many leading words of the step are essential: without them it would be a different kind of step. For "p send PING
// count=3" these are the two words send and PING.
func (r *Reading) Fixed() int {
	if r.Verb == nil || r.Verb.fixed < 0 {
		return len(r.Step.Words)
	}
	return r.Verb.fixed
}

// Mentions reports whether the step addresses an actor or refers to it.
func (r *Reading) Mentions(name string) bool {
	if n, ok := r.Op.(namer); ok && slices.Contains(n.names(), name) || r.Actor == name {
		return true
	}
	for _, w := range r.Step.Words {
		if slices.ContainsFunc(w.Parts, func(p scenario.Part) bool { return p.Ref.Name == name }) {
			return true
		}
	}
	return slices.ContainsFunc(r.Step.Input, func(l string) bool {
		return strings.Contains(l, "$"+name+".") || strings.Contains(l, "${"+name+".")
	})
}

// reader parses the arguments of a verb. It keeps the first error, after which its results are meaningless.
type reader struct {
	step  *scenario.Step
	words []scenario.Word
	opts  map[string]scenario.Word
	err   error
}

func (r *reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
}

// options moves the key=value words with these keys from r.words to r.opts.
func (r *reader) options(keys ...string) {
	r.opts = map[string]scenario.Word{}
	var plain []scenario.Word
	for _, w := range r.words {
		key, value, ok := w.KeyValue()
		if !ok || !slices.Contains(keys, key) {
			plain = append(plain, w)
			continue
		}
		if _, twice := r.opts[key]; twice {
			r.fail("%s= is given twice", key)
		}
		r.opts[key] = value
	}
	r.words = plain
}

// text returns the literal value of an option, in which references such as $a.id are not expanded, and whether the option was given.
func (r *reader) text(key string) (text string, given bool) {
	w, given := r.opts[key]
	return w.String(), given
}

// duration returns a required option such as within=2s.
func (r *reader) duration(key string) time.Duration {
	s, given := r.text(key)
	if !given {
		r.fail("%s= is missing, e.g. %s=2s", key, key)
		return 0
	}
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 {
		r.fail("%s=%s: not a positive duration such as 500ms or 2s", key, s)
	}
	return d
}

// count returns a positive option such as times=3. The default is 1.
func (r *reader) count(key string) int {
	s, given := r.text(key)
	if !given {
		return 1
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 {
		r.fail("%s=%s: not a positive integer", key, s)
	}
	return n
}

// end fails if any word is left.
func (r *reader) end() {
	if len(r.words) > 0 {
		r.fail("unexpected word %q", r.words[0].String())
	}
}

// node returns the one remaining word, which names a node.
func (r *reader) node() string {
	if len(r.words) != 1 {
		r.fail("want one node, got %d words", len(r.words))
		return ""
	}
	return r.words[0].String()
}

// commands returns the remaining words as one command, followed by one for each input line.
func (r *reader) commands() [][]scenario.Word {
	if len(r.words) == 0 {
		r.fail("a command is missing")
	}
	out := [][]scenario.Word{r.words}
	for i, l := range r.step.Input {
		words, _, err := scenario.ParseWords(l)
		if err != nil {
			r.fail("input line %d: %w", i+1, err)
		}
		out = append(out, words)
	}
	return out
}

// NodesOf returns the started nodes that an op refers to by name.
func NodesOf(op Op) []string {
	switch op := op.(type) {
	case *StartNode, *StartPuppet, *Dial: // they name a new actor, or one that may be a puppet
	case namer:
		return op.names()
	}
	return nil
}
