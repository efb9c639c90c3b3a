package triage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/answer/diff"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/peer/packettext"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// mustSurvive is the expected behavior that the bug report for a failure states.
const mustSurvive = "The server keeps running and answering, and its state stays consistent."

// pageOf builds the bug report for a finding, which shows its steps with the target's answers.
func pageOf(f *caseCause) *bugpage.Page {
	p := &bugpage.Page{
		Setup:    "Each step 'node' starts a server with cluster-enabled yes. A 'puppet' is a scripted peer on the cluster bus.",
		Expected: mustSurvive, Actual: f.cause.Title,
	}
	log := f.candidate.Log
	for _, st := range f.reduced.Steps() {
		p.Steps += promptFor(st) + "\n"
		at := slices.IndexFunc(f.result.Steps, func(ran verdict.Step) bool { return ran.Line == st.Line })
		if inDiff := f.cause.fault == nil && at == len(f.result.Steps)-1; at >= 0 && !inDiff {
			if answer := strings.Join(f.result.Steps[at].Target.Given(), "\n"); answer != "" && answer != "ok" {
				p.Steps += answer + "\n"
			}
		}
	}
	if f.cause.fault == nil {
		p.Expected = "The reference's answer to the last step."
		if n := len(f.result.Steps); n > 0 {
			p.Diff = shortDiff(&f.result.Steps[n-1])
		}
	} else if side := f.result.Sides[verdict.Target]; side != nil {
		log = cmp.Or(side.NodeLogs[f.cause.fault.Node], log)
	}
	if f.cause.fault != nil {
		p.Trigger = triggerOf(f.reduced)
	}
	p.Stack = stackIn(log)
	return p.Clipped()
}

var quoted = lazyre.New(`"(?:[^"\\]|\\.)*"`)

// symptomOf returns the phrase for the title of a bug. The key of a broken invariant has placeholders for its numbers and texts, so that one
// is described in the words of its message.
func symptomOf(c named) string {
	if c.fault == nil || c.fault.Kind != verdict.FaultInvariant || c.fault.Report != "" {
		return c.Core
	}
	message, _, _ := strings.Cut(c.fault.Detail, "\n")
	message, _, _ = strings.Cut(message, ": node ") // the rest is what the driver says of a failed start
	return quoted.ReplaceAllStringFunc(message, func(text string) string {
		const longest = 24
		if len(text) > longest || strings.Contains(text, `\`) {
			return `"…"`
		}
		return text
	})
}

// triggerOf returns the last packet or command of a case that ends in a failure. The steps after it only wait for the server.
func triggerOf(c *scenario.Case) string {
	packets := verb.Packets(c)
	for _, st := range slices.Backward(c.StepList()) {
		if i := slices.IndexFunc(packets, func(p verb.Sent) bool { return p.Step == st }); i >= 0 {
			return packetTrigger(promptFor(st), packets[i].Frame)
		}
		if sendsCommand.MatchString(st.Text()) {
			return promptFor(st)
		}
	}
	return ""
}

func packetTrigger(step string, frame []byte) string {
	return "(" + packettext.Explain(frame) + ")\n" + step
}

// shortDiff returns the first lines in which the answers to a step differ, with a little context.
func shortDiff(st *verdict.Step) string {
	const most = 20
	want := st.Oracle.Given()
	if want == nil {
		want = st.Want
	}
	lines := strings.Split(strings.TrimSpace(diff.Unified("reference", "target", want, st.Target.Given())), "\n")
	if len(lines) > most {
		lines = append(lines[:most], fmt.Sprintf("... %d more lines ...", len(lines)-most))
	}
	return strings.Join(lines, "\n")
}

var sendsCommand = lazyre.New(`^(\S+) ([A-Z])`)

func promptFor(st *scenario.Step) string {
	return strings.ReplaceAll(sendsCommand.ReplaceAllString(st.Text(), "$1> $2"), "\n", "\n    ")
}

func stackIn(log string) string {
	if reports := crash.All(log); reports != nil {
		return cmp.Or(crash.Final(log), reports[0]).Excerpt()
	}
	return ""
}

// plainBug makes a bug for the campaign's collection if [Investigation].Bug is nil. It uses the investigation's first file and its logs.
func (t *Triage) plainBug(ca cause.Cause, found *Investigation) *tracker.Bug {
	b := new(tracker.Bug)
	if text := found.Files[0].Data; tracker.KindOf(text) != "" && !strings.HasSuffix(found.Files[0].Name, ".log") {
		b = tracker.OfText(text)
	}
	b.Cause, b.Signature, b.Title = ca.Key(), found.Finding.Signature, tracker.Title(nil, ca.Title)
	b.Hits, b.Runs = found.Finding.Confirmed, found.Finding.Times
	b.Page = &bugpage.Page{Steps: string(b.Text), Expected: mustSurvive, Actual: ca.Title}
	t.addCommand(b)
	for _, file := range found.Files {
		if strings.HasSuffix(file.Name, ".log") {
			b.Page.Stack = cmp.Or(b.Page.Stack, stackIn(string(file.Data)))
		}
	}
	return b
}
