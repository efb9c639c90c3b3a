package tracker

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file keeps track of the known bad packets, which are the packets that are known to break Redis. A fork of Redis has dozens of these bugs, so
// they are lines of one checklist, which counts as one bug. That bug is new again whenever a line gets worse.

// ChecklistID is the id of the checklist's bug.
const ChecklistID = "known-bad-packets"

// checklist has the result of each known bad packet that has been tried, by the name of its row in the table of known bugs.
type checklist struct {
	// stored has the lines as this process has last read or written them.
	lines, stored map[string]line
	// failsNow names the known bad packets whose cases have failed in this campaign, confirmed or not. worse names those whose lines on the checklist
	// have got worse in this campaign.
	failsNow, worse []string
}

// line is one packet's line on the checklist: the harm that the packet does to the server, and the build on which that was first seen.
type line struct {
	harm  harm
	since string
}

// harm is what a packet does to a server. A higher value is worse.
type harm int

const (
	survives harm = iota
	corrupts
	hangs
	crashes
)

var harmWords = []string{survives: "passes", corrupts: "corrupt", hangs: "hang", crashes: "crash"}

func (b *Bug) harm() harm {
	switch {
	case b.Signature.Crashed():
		return crashes
	case b.Signature.Halts():
		return hangs
	}
	return corrupts
}

// isCatalogedPacket reports whether a bug is one of the packets that are known to break Redis, and so most of its forks.
func (b *Bug) isCatalogedPacket() bool { return b.Kind == Case && b.Row != "" }

// failing returns the sorted names of the known bad packets that break the server. It leaves out names that only a later release of slotdiff knows.
func (l *checklist) failing() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.lines)), func(row string) bool { return l.lines[row].harm == survives || bugs.Named(row) == nil })
}

// FailingPackets returns the names of the known bad packets that break the target, according to the checklist that is stored in the folder of --bugs.
// c may be nil.
func (c *Collection) FailingPackets() []string {
	if !c.IsStored() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.checklist.failing(), c.checklist.failsNow))))
}

// TriedPacket notes the result of the case of a known bad packet. A failure changes the packet's line on the checklist only later, once the failure
// is confirmed and filed. c may be nil.
func (c *Collection) TriedPacket(row string, passes bool) {
	if !c.IsStored() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	was, isListed := c.checklist.lines[row]
	switch {
	case !passes:
		c.checklist.failsNow = append(c.checklist.failsNow, row)
	case !isListed, was.harm != survives && !isSameBuild(was.since, c.build): // the build that has failed cannot have the fix
		c.setLine(row, survives)
	}
	if e := c.find(ChecklistID); e != nil {
		e.present = AnswerOf(len(c.checklist.failing()) > 0)
		c.closeIfFixed(e)
	}
}

// isWorse reports whether a failure makes its line on the checklist worse.
func (c *Collection) isWorse(found *Bug) bool {
	was := c.checklist.lines[found.Row]
	if was.harm == survives {
		return true
	}
	// The effect of a packet that corrupts memory varies from run to run. So a line that already fails gets worse only if the packet's own case,
	// from the table of known bugs, does more harm on another build.
	return found.OfTable && found.harm() > was.harm && !isSameBuild(was.since, c.build)
}

// listing returns the checklist's bug if a failure is on the checklist already, and otherwise nil.
func (c *Collection) listing(found *Bug) *Bug {
	if e := c.find(ChecklistID); e != nil && !c.isWorse(found) {
		return asDuplicate(e.Bug)
	}
	return nil
}

// asDuplicate returns a copy of the bug that stands for the whole checklist, with the status Open, so that a single failure on the checklist does not
// fail the campaign. The original bug does that, once.
func asDuplicate(b *Bug) *Bug {
	open := *b
	open.Status = Open
	return &open
}

// belongsOnChecklist reports whether a failure is filed as a line of the checklist. A packet that breaks the server although its own case in the
// table of known bugs passes does not belong there: it shows another bug or a partial fix, and needs its own reproducer. matched is the stored bug
// that is the [Same] as the failure, or nil.
func (c *Collection) belongsOnChecklist(found *Bug, matched *entry) bool {
	if !c.IsStored() || !found.isCatalogedPacket() {
		return false
	}
	if found.OfTable { // it is the packet's own case
		return true
	}
	if matched != nil { // it already has a folder
		return false
	}
	return slices.Contains(c.checklist.failsNow, found.Row) || !c.isWorse(found)
}

// checkOff enters a failure in the checklist. If the failure's bug also has its own folder, as an earlier release of slotdiff may have made, that
// folder decides whether the bug is open or has come back.
func (c *Collection) checkOff(found *Bug, matched *entry) *Bug {
	e := c.find(ChecklistID)
	if e == nil {
		e = c.insert(ChecklistID, Bug{Status: Open, Fuzzer: found.Fuzzer})
	}
	if e.present = Yes; c.isWorse(found) {
		hasOwnFolder := matched != nil && c.checklist.lines[found.Row].harm == survives
		if found.Status.Fails() && !hasOwnFolder && !c.wasFiledWithAnother(found) {
			c.checklist.worse = append(c.checklist.worse, found.Row)
		}
		c.setLine(found.Row, found.harm())
	}
	if matched != nil {
		c.seen(matched)
		return matched.main().Bug
	}
	return asDuplicate(e.Bug)
}

// wasFiledWithAnother reports whether a release of slotdiff without the checklist has already reported a packet. Such releases filed all packets that
// fail alike in one folder, and kept no record of most of those packets.
func (c *Collection) wasFiledWithAnother(found *Bug) bool {
	_, isListed := c.checklist.lines[found.Row]
	return !isListed && c.first(func(e *entry) bool {
		wasUnfixed := e.wasStored() && e.main().was != Fixed
		return e.Kind == Case && wasUnfixed && failsAlike(e.Bug, found)
	}) != nil
}

func (c *Collection) setLine(row string, h harm) {
	if c.checklist.lines == nil {
		c.checklist.lines = map[string]line{}
	}
	c.checklist.lines[row] = line{h, c.build}
	c.storeChecklist()
}

// storeChecklist brings the checklist's folder up to date. The folder does not exist until a packet has broken the server. The bug's record is
// written before the lines, so that killing slotdiff in between cannot leave a worse line unreported.
func (c *Collection) storeChecklist() {
	e := c.find(ChecklistID)
	if e == nil || e.damaged {
		return
	}
	defer c.lockDir()()
	dir := c.Folder(ChecklistID)
	if err := c.checklist.catchUp(dir); err != nil {
		c.noteProblem(err)
		e.damaged = true
		return
	}
	c.update(e, func(b *Bug) {
		b.Title = fmt.Sprintf("this build has %d of the %d known bad packets", len(c.checklist.failing()), len(packetCases()))
		b.Last, b.Page = cmp.Or(c.build, b.Last), nil
		switch {
		case c.checklist.worse != nil && b.Status != Intended:
			b.Status = New
		case b.Status == Fixed && len(c.checklist.failing()) > 0:
			b.Status = Open
		}
	})
	e.Page = c.checklist.page()
	c.checklist.stored = maps.Clone(c.checklist.lines)
	c.err = cmp.Or(c.err, fileutil.Replace(filepath.Join(dir, checklistFile), c.checklist.text()))
	c.err = cmp.Or(c.err, fileutil.Replace(filepath.Join(dir, PageFile), append(report.BugMarkdown(e.Described()), c.checklist.table()...)))
}

// page returns the bug report for the checklist. It names the packets that newly break the server in this campaign, or that do more harm than before.
func (l *checklist) page() *bugpage.Page {
	p := &bugpage.Page{
		Expected: "The server survives each packet that is known to break Redis.",
		Replay:   "slotdiff run --profile unsafe --target " + bugpage.AnyBuild,
	}
	if l.worse != nil {
		var names []string
		for _, row := range slices.Compact(slices.Sorted(slices.Values(l.worse))) {
			names = append(names, fmt.Sprintf("%s (%s)", row, harmWords[l.lines[row].harm]))
		}
		p.Actual = "New or worse in this build: " + strings.Join(names, ", ") + "."
	}
	return p
}

// table lists the packets that break the server, the worst first.
func (l *checklist) table() []byte {
	rows := l.failing()
	slices.SortStableFunc(rows, func(a, b string) int { return int(l.lines[b].harm - l.lines[a].harm) })
	text := []byte("\n| case | effect here | since | cause in Redis | upstream |\n|---|---|---|---|---|\n")
	for _, name := range rows {
		row, own := bugs.Named(name), l.lines[name]
		text = fmt.Appendf(text, "| `%s` | %s | %s | %s | %s |\n",
			row.Case, harmWords[own.harm], cell(withoutBuildID(own.since)), cell(row.What), strings.Join(row.UpstreamLinks(), " "))
	}
	return text
}
