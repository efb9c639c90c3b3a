package replay

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// This file replays the bugs of the code that slotdiff shares with the bundled node, such as the bus codec. They show in slotdiff's own process, so in
// a checkout only the slotdiff of that checkout can say whether they are still there.

// PrepareSharedCode lets the checkout's slotdiff take over if shared code may decide the replay; see [bundled.HandOver]. target is the value of
// --target.
func (l Loaded) PrepareSharedCode(ctx context.Context, target string, note func(format string, args ...any)) error {
	isShared := l.Earlier != nil && guard.IsNamedIn(l.Earlier.Cause) || slices.ContainsFunc(l.Cases, isOfSharedCode)
	// A packet that crashes the bundled node may crash slotdiff's copy of the node's code too.
	mayBeShared := target == gate.DefaultTarget && (len(l.Inputs) > 0 || slices.ContainsFunc(l.Cases, isFatalPacket))
	if !isShared && !mayBeShared {
		return nil
	}
	args := slices.Clone(os.Args)
	if at := slices.Index(args, "-"); at >= 0 && l.Line != "" { // standard input cannot be read twice
		args[at] = l.Line
	}
	if err := bundled.HandOverAs(ctx, args); err != nil {
		return &gate.FlagError{Flag: "--target", Value: target, Err: err}
	}
	if isShared {
		note("the finding is in code that slotdiff shares with the bundled node: the replay tests the checkout that you are in, or else this program")
		for _, c := range l.Cases {
			twin.Judge(c) // a bug in the node's core shows only if slotdiff's model of Redis runs the case too
		}
	}
	return nil
}

// savedFor returns the title of the finding or the bug that a case was saved for, and whether that is a crash or a hang.
func savedFor(c *scenario.Case) (title string, fatal bool) {
	file := filepath.FromSlash(c.Path)
	if f := FindingOf(file); f != nil {
		return f.Title, causekey.Fatal(f.Kind)
	}
	b, err := bugs.ReadFile(file)
	if err != nil { // a built-in case has no file
		return "", false
	}
	return b.Title, tracker.IsFatal(b.Signature)
}

func isOfSharedCode(c *scenario.Case) bool {
	title, _ := savedFor(c)
	return guard.IsNamedIn(title) || slices.ContainsFunc(c.Comments, guard.IsNamedIn)
}

func isFatalPacket(c *scenario.Case) bool {
	_, fatal := savedFor(c)
	return fatal && len(verb.Puppets(c)) > 0
}
