package triage

import (
	"fmt"
	"os"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file writes the replay command on a bug's page. The page may be pasted into a bug report, so the command has placeholders instead of the paths
// of the servers.

var (
	// mixesServers matches the line of a case or a trace that puts nodes of the reference into the cluster.
	mixesServers = lazyre.New(`(?m)^(mixes:|\s*reference\s)`)
	// lacksAnswer matches an empty block, which a case has if its finding is unconfirmed and the reference has not run it.
	lacksAnswer = lazyre.New(`(?m)^----\n$`)
	// upgrades matches the event of a schedule that needs the old version.
	upgrades = lazyre.New(`(?m)^\+\d+ (up|down)grade\b`)
)

// addCommand gives the page of a bug its replay command, and the target's arguments, which that command needs to start the server.
func (t *Triage) addCommand(b *tracker.Bug) {
	if b.Page == nil || b.Kind == "" {
		return
	}
	if t.opts.Target != nil {
		b.Page.Arguments = bugpage.JoinArguments(bugpage.ArgumentsOf(t.opts.Target.Identity()))
	}
	baselines, others := splitBaselines(t.opts.Flags)
	var flags []string
	for _, name := range baselines {
		if _, err := os.Stat(name); err == nil { // it is no built-in list, and the command runs in the bug's folder
			name = evidence.Absolute(name)
		}
		flags = append(flags, baselineFlag, name)
	}
	if bugpage.IsSimulated(b.Text) {
		b.Page.Replay = bugpage.Command(b.Kind.File(), flags...)
		return
	}
	// The command leaves out --new, so that the replay shows the bug whatever the reference does.
	flags = append(flags, slices.DeleteFunc(others, func(word string) bool { return word == "--new" })...)
	switch {
	case mixesServers.Match(b.Text), b.Kind == tracker.Case && b.IsAnswer() && lacksAnswer.Match(b.Text):
		if t.opts.OracleFlag != "" {
			flags = append(flags, "--oracle", t.opts.OracleFlag)
		}
	case b.Kind == tracker.Case: // it has the answers of the campaign's reference, which need not be the default
		flags = append(flags, "--oracle", string(oracle.SpecRecorded))
	case t.opts.Oracle == nil:
		flags = append(flags, "--oracle", string(oracle.SpecNone))
	}
	if b.Kind == tracker.Case && b.Seed != 1 {
		flags = append(flags, "--seed", fmt.Sprint(b.Seed))
	}
	if b.Kind == tracker.Schedule && upgrades.Match(b.Text) {
		flags = append(flags, "--upgrade-from", "cmd:./old-server")
	}
	b.Page.Replay = bugpage.Command(b.Kind.File(), append(flags, "--target", bugpage.AnyBuild)...)
}

const baselineFlag = "--baseline"

// splitBaselines separates the baselines that the words of a replay command name from its other words.
func splitBaselines(words []string) (baselines, others []string) {
	for i := 0; i < len(words); i++ {
		if words[i] == baselineFlag && i+1 < len(words) {
			i++
			baselines = append(baselines, words[i])
		} else {
			others = append(others, words[i])
		}
	}
	return baselines, others
}
