// Package bugpage is what a reader needs to know about one bug, in a form that can be pasted into an issue. The fuzzers fill a page in, and
// a bug's folder, summary.md and report.html show it.
package bugpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// Page describes a bug. Any field but Title may be empty.
type Page struct {
	// ID and Status are those in a collection of bugs.
	ID     string `json:"id,omitempty"`
	Status string `json:"status,omitempty"`
	// Alias stands for the id where that is withheld.
	Alias string `json:"alias,omitempty"`
	Title string `json:"title"`
	Note  string `json:"note,omitempty"`
	// Row is the bug's name in the table of the references' bugs, with its upstream threads.
	Row string `json:"known_as,omitempty"`
	// Cause is what that row says about the bug in the reference, and Upstream has the addresses of those threads.
	Cause    string `json:"known_cause,omitempty"`
	Upstream string `json:"upstream,omitempty"`
	Build    string `json:"build,omitempty"`
	Rate     string `json:"rate,omitempty"`
	// RealTime is the rate in real time of a bug that was found in virtual time.
	RealTime string `json:"real_time,omitempty"`
	// Unreduced is set if most of the steps may be needless.
	Unreduced bool `json:"unreduced,omitempty"`
	// Setup describes the cluster in a sentence, and Config has the directives of its nodes.
	Setup  string `json:"setup,omitempty"`
	Config string `json:"config,omitempty"`
	// Trigger is the step that has caused a failure. Before a packet, a line says what it is. For a long trace, it has the steps that may have.
	Trigger  string `json:"trigger,omitempty"`
	Steps    string `json:"steps,omitempty"`
	Expected string `json:"expected,omitempty"`
	Actual   string `json:"actual,omitempty"`
	Stack    string `json:"stack,omitempty"`
	// Diff shows a wrong answer against the right one.
	Diff string `json:"diff,omitempty"`
	// Timeline is the file, next to the page, that charts the run of a schedule.
	Timeline string `json:"timeline,omitempty"`
	// Arguments are those of the server, as [JoinArguments] writes them.
	Arguments string `json:"server_arguments,omitempty"`
	// Script is the command that shows the bug without slotdiff, and Replay the one that does with it.
	Script string `json:"script,omitempty"`
	Replay string `json:"replay_cmd,omitempty"`
}

// OrNil returns a copy of the page, or nil if it is empty.
func (p Page) OrNil() *Page {
	if p.Title == "" {
		return nil
	}
	return &p
}

// Part is a labeled part of a page: a sentence, lines to show verbatim, or both.
type Part struct{ Label, Text, Block string }

// These bound a block, so that a page stays readable and several fit into a comment on GitHub.
const (
	MaxLines = 60
	maxWidth = 240
)

// ReductionNote says what becomes of steps that are [Page].Unreduced. Only a bug in a directory of bugs has a status.
func (p *Page) ReductionNote() string {
	if p.Status != "" {
		return "still being reduced; the next campaign with --bugs continues"
	}
	return "not reduced; slotdiff reduce can continue"
}

// Parts returns the parts that are not empty, in order. They have no control characters.
func (p *Page) Parts() (parts []Part) {
	caveat := ""
	if p.Unreduced {
		caveat = "These steps are " + p.ReductionNote() + "."
	}
	for _, part := range []Part{
		{"Note", p.Note, ""},
		{"Known as", p.Row, ""},
		{"Known cause", p.Cause, ""},
		{"Upstream", p.Upstream, ""},
		{"Caused by", "", clip(p.Trigger)},
		{"Steps", caveat, clip(p.Steps)},
		{"Expected", p.Expected, ""},
		{"Actual", p.Actual, clip(p.Stack)},
		{"Difference", "", clip(p.Diff)},
		{"Timeline", p.Timeline, ""},
		{"Rate", p.Rate, ""},
		{"In real time", p.RealTime, ""},
		{"Build", p.Build, ""},
		{"Configuration", p.Setup, clip(p.Config)},
		{"Reproduce", "", strings.TrimSpace(p.Script + "\n" + p.replay())},
	} {
		if part.Text != "" || part.Block != "" {
			parts = append(parts, Part{part.Label, safetext.Line(part.Text), safetext.Lines(part.Block)})
		}
	}
	return parts
}

// AnyBuild is the target in a replay command that leaves the program to the reader.
const AnyBuild = "cmd:./my-server"

var simulated = lazyre.New(`(?m)^cluster .*\bengine=simulator\b`)

// IsSimulated reports whether a reproducer is a schedule for the simulator, whose replay command can name no server.
func IsSimulated(text []byte) bool { return simulated.Match(text) }

// Command returns the command that replays a file in the folder of its page. The flags may end with [AnyBuild].
func Command(file string, flags ...string) string {
	return shellquote.Join(append([]string{"slotdiff", "replay", file}, flags...)...)
}

// replay returns the replay command. The reader's build needs the same arguments as the one that was tested.
func (p *Page) replay() string {
	command, isOpen := strings.CutSuffix(p.Replay, AnyBuild)
	if !isOpen {
		return p.Replay
	}
	return command + shellquote.Join(strings.TrimSpace(AnyBuild+" "+p.Arguments))
}

// JoinArguments quotes words as --target reads them.
func JoinArguments(words []string) string {
	return strings.NewReplacer(`\{`, "{", `\}`, "}").Replace(shellquote.Join(words...))
}

// ArgumentsOf returns the arguments of a server, with their placeholders. It is nil if the server takes only a configuration file.
func ArgumentsOf(id oracle.Identity) []string {
	program := slices.IndexFunc(id.Argv, func(word string) bool { return !strings.Contains(word, "=") }) // variables precede it
	if id.How != oracle.Command || slices.Equal(id.Argv[program+1:], []string{"{conf}"}) {
		return nil
	}
	return id.Argv[program+1:]
}

// clip keeps the beginning and the end of a long text.
func clip(text string) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	if omitted := len(lines) - MaxLines; omitted > 1 {
		lines = slices.Replace(lines, MaxLines/2, MaxLines/2+omitted, fmt.Sprintf("... %d more lines ...", omitted))
	}
	for i, line := range lines {
		lines[i] = safetext.Ellipsis(line, maxWidth)
	}
	return strings.Join(lines, "\n")
}

// programFolder matches the directory with which a frame of a stack begins. It means nothing on the reader's machine.
var programFolder = lazyre.New(`(?m)^/[^\s(:]*/`)

// Clipped returns the page without that, and without the lines that [Page.Parts] leaves out.
func (p Page) Clipped() *Page {
	p.Steps, p.Stack = clip(p.Steps), clip(programFolder.ReplaceAllString(p.Stack, ""))
	p.Diff, p.Trigger = clip(p.Diff), clip(p.Trigger)
	return &p
}

// List is the state of a collection of bugs after a campaign.
type List struct {
	// Headline is such as "2 new, 1 fixed, 9 open".
	Headline string `json:"headline"`
	// Joined has a line for each reproducer that has become a variant or a duplicate of another bug.
	Joined []string `json:"joined,omitempty"`
	// Others are the bugs that do not fail the campaign.
	Others []*Page `json:"others,omitempty"`
}
