// Package vocabulary asks servers for their commands and directives, and finds those that the reference lacks or that no case uses. It adds rows for the
// commands and directives of live servers to the recorded sheets, and generates the sheets that compare two builds. It runs no case.
//
// The templates of the generated sheets are in sheets.txt, effects.txt and wrong.txt. These sheets need no recorded answers, so they can send commands
// that only a new server has, and both builds contribute to them alike. If a server lists a command without subcommands or documentation, Redis 8.6's are
// used. CONFIG GET * leaves out hidden directives, so both builds are also asked for every hyphenated string in their executables.
//
// Limits:
//   - Against a trusted reference, a command that Redis 8.6 lacks is sent only if it has keys and does not block. If its table says that its replies
//     vary, only errors and types are compared. If they vary all the same, its row is excused.
//   - A command whose arguments may be addresses or files gets no unusual bytes or large values.
//   - A count is found only if the server's table has it right before the arguments that it counts, or has the keyword VALUES without it.
//   - A damaged payload differs from a small value in one place. There are none of modules' types or of functions, and none if neither build starts
//     with cluster-enabled no. What is dumped afterward is compared by its length and the sum of its bytes.
//   - Hidden directives are not found if both builds run behind scripts or in containers.
//   - Random ids of 40 digits, times within the last hour, the order of hash tables and the numbers in measurements such as CLIENT LIST are not
//     compared. Of LOLWUT, MEMORY DOCTOR, MEMORY MALLOC-STATS and LATENCY HISTOGRAM, only the type of the reply counts.
package vocabulary

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/answer/payload"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// set holds commands as "CLUSTER INFO", or directives as "maxmemory".
type set map[string]bool

// listing is a server's reply to a request such as COMMAND or CONFIG GET *, with the names in that reply. err says why there are none.
type listing struct {
	names set
	reply resp.Value
	err   error
}

// tables is what a server says about itself.
type tables struct {
	commands, directives listing
	catalog              *cmdgen.Catalog // zero unless it was asked for
	// hints, modes and choices are set from the level withHabits on. See [hintsOf], [modesOf] and [choicesOf].
	hints   map[string][]string
	modes   []string
	choices map[string]choice
	// keepsExpired is set if the server accepts DEBUG SET-ACTIVE-EXPIRE 0, which stops it from deleting expired keys in the background.
	keepsExpired bool
	// debugNames are the subcommands of DEBUG, and debugsLua is set if the server has the Lua debugger.
	debugNames []string
	debugsLua  bool
	// payloads has the DUMP payload of each sample, by the sample's name. Only [askBoth] sets it.
	payloads map[string]payload.Payload
	// bounds has the smallest and the largest value of each numeric directive. It is set at the level withBounds.
	bounds map[string][]string
}

// detail says how much [ask] finds out about a server's commands and settings. Each level includes those before it.
type detail int

const (
	onlyNames   detail = iota // the names of the commands and settings
	withCatalog               // the arguments of each command
	withHabits                // what only trying shows, such as hidden settings and the values that a setting accepts
	withBounds                // the smallest and largest value of each numeric setting
)

// Compare starts a node of each server, and returns which of the target's commands and directives the reference lacks, and which no case uses. reference
// is nil if a recording stands in for it. results is needed for the rows that the run has added to the sheets, which are not in cases.
func Compare(ctx context.Context, reference, target oracle.Driver, cases []*scenario.Case, results []*verdict.Result) (commands, directives *evidence.Names) {
	var theirs tables
	if reference != nil {
		theirs = ask(ctx, reference, onlyNames)
	}
	ours := ask(ctx, target, onlyNames)
	sent, configured := usedBy(cases)
	for st := range answered(results) {
		if matrix.IsRow(st) {
			noteStep(st, sent, configured)
		}
	}
	return compare(theirs.commands, ours.commands, sent), compare(theirs.directives, ours.directives, configured)
}

func compare(theirs, ours listing, used set) *evidence.Names {
	if ours.err != nil {
		first, _, _ := strings.Cut(ours.err.Error(), "\n")
		return &evidence.Names{Error: safetext.Ellipsis(first, 200)}
	}
	n := &evidence.Names{Compared: len(theirs.names) > 0}
	for _, name := range slices.Sorted(maps.Keys(ours.names)) {
		if n.Compared && !theirs.names[name] {
			n.New = append(n.New, name)
		}
		if !used[name] {
			n.Unused = append(n.Unused, name)
		}
	}
	return n
}

// ask starts a node, and asks it for its commands and directives in as much detail as level says. guesses are names that may be hidden directives.
func ask(ctx context.Context, d oracle.Driver, level detail, guesses ...string) (t tables) {
	ctx = register.Probing(ctx, "the probe of commands and directives", func(ctx context.Context, d oracle.Driver) { ask(ctx, d, level, guesses...) })
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe", Shared: true})
	if err != nil {
		return tables{commands: listing{err: err}, directives: listing{err: err}, catalog: cmdgen.NewCatalog(nil, nil)}
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports a node that is left over
	list := func(collect func(set, []resp.Value), request ...string) listing {
		conn, err := client.Dial(ctx, n.Addr(), 5*time.Second)
		if err != nil {
			return listing{err: err}
		}
		defer conn.Close()
		reply, err := conn.Do(request...)
		if err != nil {
			return listing{err: err}
		}
		names := set{}
		collect(names, reply.Elems)
		if len(names) == 0 {
			return listing{err: errors.New(strings.Join(request, " ") + " answers " + resp.Text(reply))}
		}
		return listing{names: names, reply: reply}
	}
	t.commands, t.directives = list(addCommands, "COMMAND"), list(addKeys, "CONFIG", "GET", "*")
	if level >= withCatalog {
		docs := list(addKeys, "COMMAND", "DOCS") // if this fails, the reply to COMMAND still says where the keys are
		table := readTable(t.commands.reply.Elems)
		if level >= withHabits {
			table = withSubcommands(withAdmins(table))
		}
		t.catalog = cmdgen.NewCatalog(table, readDocs(docs.reply))
	}
	if level >= withHabits {
		do := sessionOf(ctx, n)
		t.directives.addHidden(do, guesses)
		t.hints = hintsOf(do, t.catalog)
		t.modes = modesOf(do, t)
		t.keepsExpired = string(do([]string{"DEBUG", "SET-ACTIVE-EXPIRE", "0"})[0].Str) == "OK"
		t.debugNames = debugNamesOf(do)
		t.debugsLua = string(do([]string{"SCRIPT", "DEBUG", "SYNC"})[0].Str) == "OK"
		t.choices = choicesOf(do, t.directives.reply)
	}
	if level >= withBounds {
		t.bounds = boundsOf(sessionOf(ctx, n), t.directives.reply)
	}
	return t
}

func addCommands(names set, entries []resp.Value) {
	for _, e := range entries {
		if len(e.Elems) > 0 {
			names[strings.ToUpper(strings.ReplaceAll(string(e.Elems[0].Str), "|", " "))] = true
		}
		if len(e.Elems) > atSubcommands {
			addCommands(names, e.Elems[atSubcommands].Elems)
		}
	}
}

func addKeys(names set, pairs []resp.Value) {
	for pair := range slices.Chunk(pairs, 2) {
		names[strings.ToLower(string(pair[0].Str))] = true
	}
}

// usedBy returns the commands that the steps of the cases send, and the directives that they set.
func usedBy(cases []*scenario.Case) (commands, directives set) {
	commands, directives = set{}, set{}
	for _, c := range cases {
		puppets := set{}
		for _, step := range c.Steps() {
			if step.Actor == "puppet" && len(step.Words) > 0 {
				puppets[step.Words[0].String()] = true
			} else if !puppets[step.Actor] { // a puppet sends packets, and commands only on a named connection
				noteStep(step, commands, directives)
			}
		}
	}
	return commands, directives
}

func noteStep(step *scenario.Step, commands, directives set) {
	switch {
	case step.Actor == "node":
		for _, w := range step.Words {
			if key, _, ok := w.KeyValue(); ok {
				directives[strings.ToLower(key)] = true
			}
		}
	case matrix.IsRow(step):
		if r, err := matrix.RowOf(step); err == nil && r.Held == "" {
			note(scenario.Words(r.Calls[0]...), commands, directives)
		}
	default:
		for _, request := range requests(step) {
			note(request, commands, directives)
		}
	}
}

// requests returns the lines of a step that are commands.
func requests(step *scenario.Step) (out [][]scenario.Word) {
	first := ""
	if len(step.Words) > 0 {
		first = step.Words[0].String()
	}
	switch {
	case step.Conditional() || step.Actor == "agree":
	case slices.Contains(scenario.Keywords(), step.Actor) || first == "recv":
		return nil
	case first == "send":
		out = append(out, step.Words[1:])
	default:
		out = append(out, step.Words)
	}
	for _, line := range step.Input {
		if words, _, err := scenario.ParseWords(line); err == nil {
			out = append(out, words)
		}
	}
	return out
}

func note(request []scenario.Word, commands, directives set) {
	request, _ = scenario.SplitPipe(request)
	words := make([]string, max(2, len(request)))
	for i, w := range request {
		words[i], _ = w.Literal() // a word such as $a.id is not literal, and names no command or directive
	}
	name := strings.ToUpper(words[0] + " " + words[1])
	commands[strings.ToUpper(words[0])], commands[name] = true, true
	if name == "CONFIG SET" {
		for pair := range slices.Chunk(words[2:], 2) {
			directives[strings.ToLower(pair[0])] = true
		}
	}
}
