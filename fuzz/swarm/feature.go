package swarm

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// A feature is a trait of a trace that can be left out: a command, one of its options, a directive, a verb, or a line of the set-up.

// traits finds the features of traces by a server's commands.
type traits struct {
	catalog *cmdgen.Catalog
	// options has the result of [cmdgen.Command.Options] for each command.
	options map[*cmdgen.Command]map[string]int
}

func newTraits(catalog *cmdgen.Catalog) *traits {
	ts := &traits{catalog: catalog, options: map[*cmdgen.Command]map[string]int{}}
	for _, c := range catalog.ByName {
		ts.options[c] = c.Options()
	}
	return ts
}

// class is a set of commands that are interchangeable for some bugs. A reduction tries to replace each member with the simplest one, so that all ways
// to trigger such a bug reduce to one reproducer.
type class struct {
	// feature is empty for a class that is too wide to be left out.
	feature string
	// plainest returns the simplest member to substitute for a command, or nil if the command is not in the class. c is nil for an unknown command.
	plainest func(args []string, c *cmdgen.Command) []string
}

// largeValue is the size from which a value matters to a server's buffers.
const largeValue = 1000

var classes = []class{
	{"", func([]string, *cmdgen.Command) []string { return []string{"PING"} }},
	{"a large value", func(args []string, _ *cmdgen.Command) []string {
		size := sizeOf(args)
		return commandIf(size >= largeValue, "ECHO", trace.Bytes.Of(size))
	}},
	{"too few arguments", func(args []string, c *cmdgen.Command) []string {
		return commandIf(c != nil && len(args) < max(c.Arity, -c.Arity), "GET")
	}},
	{"a blocking command", func(_ []string, c *cmdgen.Command) []string {
		return commandIf(drive.MayBlock(c), "BLPOP", trace.HotTag+"absent", "0")
	}},
	{"", func(args []string, c *cmdgen.Command) []string {
		return commandIf(c != nil && c.Keyed && firstKey(args) != "", "EXISTS", firstKey(args))
	}},
	{"", func(args []string, c *cmdgen.Command) []string {
		return commandIf(c != nil && c.Write && firstKey(args) != "", "SET", firstKey(args), "v")
	}},
}

// sizeOf returns the bytes of a request's generated values. Its other arguments count too if they add up to a large value.
func sizeOf(args []string) int {
	const framing = len("$10\r\n\r\n")
	generated, literal := 0, 0
	for _, arg := range args {
		if p, operand := trace.Cut(arg); p == trace.Bytes {
			n, _ := strconv.Atoi(operand) // the parser has checked it
			generated += n
		} else {
			literal += len(arg) + framing
		}
	}
	if literal < largeValue {
		return generated
	}
	return generated + literal
}

func commandIf(ok bool, args ...string) []string {
	if !ok {
		return nil
	}
	return args
}

func isKey(arg string) bool { return strings.HasPrefix(arg, "{") }

func firstKey(args []string) string {
	if at := slices.IndexFunc(args, isKey); at >= 0 {
		return args[at]
	}
	return ""
}

// classOfPlainest returns the class whose plainest member a step is, or nil.
func (ts *traits) classOfPlainest(s *trace.Step) *class {
	for i, cl := range classes {
		if s.IsCommand() && slices.Equal(s.Args, cl.plainest(s.Args, ts.catalog.Named(s.Args))) {
			return &classes[i]
		}
	}
	return nil
}

// forms are the features of the ways to send a command. A trace lacks one if it sends those commands plainly.
var forms = map[trace.Verb]string{trace.Queue: "a pipeline", trace.Tear: "a torn request", trace.Inline: "an inline request"}

// withClasses returns the features of a step and those of its classes.
func (ts *traits) withClasses(s *trace.Step) []string {
	features := ts.featuresOf(s)
	if !s.IsCommand() {
		return features
	}
	c := ts.catalog.Named(s.Args)
	for _, cl := range classes {
		if cl.feature != "" && cl.plainest(s.Args, c) != nil {
			features = append(features, cl.feature)
		}
	}
	return features
}

// featuresOf returns the features of a step, the most general first.
func (ts *traits) featuresOf(s *trace.Step) (features []string) {
	switch {
	case slices.Contains([]trace.Verb{trace.Sleep, trace.Sync, trace.Await, trace.Resume, trace.Restart, trace.Reset}, s.Verb) || s.Is("PING"):
		return nil
	case s.Verb == trace.Check:
		return []string{"check " + s.Args[0]}
	case s.Verb == trace.Eval && s.N > 0:
		return []string{"a script", "a busy script"}
	case s.Verb == trace.Eval:
		return []string{"a script"}
	case !s.IsCommand():
		return []string{string(s.Verb)}
	case s.Is("CONFIG", "SET") && len(s.Args) > 2:
		return []string{s.Args[2]}
	case s.Is("REPLCONF") && len(s.Args) > 1: // no table lists its options
		return []string{"REPLCONF", "REPLCONF " + s.Args[1]}
	case s.Is("EXEC"):
		return []string{"MULTI"}
	}
	name, words := s.Args[0], 1
	c := ts.catalog.Named(s.Args)
	if hasSubcommand(c, s.Args) {
		name, words = name+" "+s.Args[1], 2
	}
	features = []string{name}
	if takesCode.MatchString(name) && len(s.Args) > words {
		return append(features, codeFeature(s.Args[words]))
	}
	for _, arg := range s.Args[words:] {
		switch {
		case arg == "":
		case arg[0] >= 'A' && arg[0] <= 'Z' && ts.options[c][arg] > 0:
			features = append(features, name+" "+arg)
		case cmdgen.IsExtreme(arg):
			features = append(features, name+withExtreme)
		}
	}
	return features
}

// withExtreme ends the feature of a command that has a number near the limit of a type.
const withExtreme = " with an extreme number"

// hasSubcommand takes a nil c for an unknown command. No table lists the subcommands of DEBUG.
func hasSubcommand(c *cmdgen.Command, args []string) bool {
	return c != nil && len(c.Words) > 1 || args[0] == "DEBUG" && len(args) > 1
}

var takesCode = lazyre.New(`^(EVAL|EVAL_RO|SCRIPT LOAD)$`)

const codePrefix = "the script "

// codeFeature names a script by its text, whichever command sends it. A list of features is separated by commas.
func codeFeature(code string) string {
	const short = 24
	if len(code) > short || strings.ContainsAny(code, ",|\n") {
		return fmt.Sprintf("%s%.4x", codePrefix, sha256.Sum256([]byte(code)))
	}
	return codePrefix + code
}

// These are features of a set-up.
const (
	withTLS   = "TLS"
	mixed     = "both builds"
	shortIO   = "short reads and writes"
	startWith = "start "
)

func setupFeatures(s *trace.Setup) (features []string) {
	for _, d := range s.Start {
		features = append(features, startWith+d[0])
	}
	if s.TLS {
		features = append(features, withTLS)
	}
	if len(s.Reference) > 0 {
		features = append(features, mixed)
	}
	if s.ShortIO {
		features = append(features, shortIO)
	}
	return features
}

// features returns the set of features of a trace.
func (ts *traits) features(t *trace.Trace) map[string]bool {
	set := map[string]bool{}
	for _, f := range setupFeatures(&t.Setup) {
		set[f] = true
	}
	for i := range t.Steps {
		for _, f := range append(ts.withClasses(&t.Steps[i]), forms[t.Steps[i].Verb]) {
			set[f] = f != ""
		}
	}
	return set
}

// without returns a trace that lacks some features.
func (ts *traits) without(t *trace.Trace, features ...string) *trace.Trace {
	dropped := func(f string) bool { return slices.Contains(features, f) }
	out := keeping(t, func(i int) bool { return !slices.ContainsFunc(ts.withClasses(&t.Steps[i]), dropped) })
	for i := range out.Steps {
		if s := &out.Steps[i]; dropped(forms[s.Verb]) {
			s.Verb, s.N = trace.Do, 0
		}
	}
	out.Start = slices.DeleteFunc(slices.Clone(t.Start), func(d [2]string) bool { return dropped(startWith + d[0]) })
	out.ShortIO = t.ShortIO && !dropped(shortIO)
	if out.TLS = t.TLS && !dropped(withTLS); dropped(mixed) {
		out.Reference = nil
	}
	return out
}
