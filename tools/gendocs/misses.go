package main

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/tests/excusetest"
)

func misses(b *bytes.Buffer) error {
	fmt.Fprintf(b, "# What slotdiff misses\n\nEvery [outcome](outcomes.md) that lets a run pass may hide a fault. A test gives the target each of these "+
		"faults where such an outcome applies: %s. This page lists those with which the run still exits with 0. "+
		"The reference is another build (`--new`), a trusted server, a recording, or none.\n", faultNames(excusetest.Faults()))
	for _, part := range []struct {
		title, intro string
		engines      []excusetest.Engine
	}{
		{"In a case", "A case sees an expiry time only if one of its steps asks for it.", []excusetest.Engine{excusetest.Cases}},
		{
			"In the swarm", "A lost expiry time passes only if no reply shows it. Episodes in real time are checked, but their answers are not compared.",
			[]excusetest.Engine{excusetest.Swarm, excusetest.Redis},
		},
		{
			"In `fuzz cluster`", "The test gives each fault to a replica of Redis in its election. A wrong value is the time to recover, after a lost " +
				"election, and an error is a refusal of all writes. The load of the machine and the end of the time are simulated. Lost replies and expiry times are not tested.",
			[]excusetest.Engine{excusetest.Cluster},
		},
		{"In `fuzz commands`", "Lost expiry times are not tested.", []excusetest.Engine{excusetest.Commands}},
		{
			"On the bus", "On a link, a wrong value is an epoch in a packet, and an error is text in the place of the packet. In a reset, a wrong " +
				"value is an epoch that is left behind. Lost expiry times are not tested.",
			[]excusetest.Engine{excusetest.Bus},
		},
	} {
		fmt.Fprintf(b, "\n## %s\n\n%s\n\n| a fault in | reference | passes if it is | outcome |\n|---|---|---|---|\n", part.title, part.intro)
		for _, row := range excusetest.Rows() {
			if len(row.Missed()) > 0 && slices.Contains(part.engines, row.Engine) {
				fmt.Fprintf(b, "| %s | %s | %s | `%s` |\n", row.Where, referencesText(row), missedText(row), row.Excuse)
			}
		}
	}
	fmt.Fprint(b, "\n## Not tested\n\nThe test has no server for these places. Assume that the outcome hides any fault there.\n\n| a fault in | outcome |\n|---|---|\n")
	for _, row := range excusetest.Rows() {
		if row.Engine == excusetest.Unplanted {
			fmt.Fprintf(b, "| %s | `%s` |\n", row.Where, row.Excuse)
		}
	}
	fmt.Fprint(b, beyondOutcomes)
	return nil
}

// beyondOutcomes is the manual's text on what slotdiff misses for other reasons than an outcome that lets a run pass. excuses.txt has no
// rows for those gaps.
const beyondOutcomes = `
## Beyond the outcomes

- **Nothing checks ` + "`fsync`" + `.** A server is killed, but its machine never loses power, so what it has written survives in the page cache.
  A server that acknowledges a write before it is on the disk passes, even with ` + "`appendfsync always`" + `.
- **Without a reference, a target that votes too soon passes ` + "`fuzz cluster`" + `.** Servers differ in how long they wait between two votes, so
  slotdiff asks the reference first. If there is none, it asks the target, which thereby waives that check for itself.
- **One rerun confirms a failure in a long input in virtual time**, if it is a crash, a hang or a broken check. Such an input repeats
  exactly, so further reruns would show the same. Only the reduced input gets a full trial.
`

func referencesText(row excusetest.Row) string {
	var names []string
	for _, kind := range row.References {
		names = append(names, kind.String())
	}
	return strings.Join(names, ", ")
}

// missedText names the injected faults that pass in a row of excuses.txt, or those that are found if they are fewer. A fault that is not
// injected does not count as found.
func missedText(row excusetest.Row) string {
	missed := row.Missed()
	found := slices.DeleteFunc(excusetest.Faults(), func(f excusetest.Fault) bool {
		passes, planted := row.Passes[f]
		return passes || !planted
	})
	switch {
	case len(found) == 0:
		return "anything"
	case len(found) < len(missed):
		return "anything but: " + faultNames(found)
	}
	return faultNames(missed)
}

func faultNames(faults []excusetest.Fault) string {
	var names []string
	for _, f := range faults {
		names = append(names, string(f))
	}
	return strings.Join(names, ", ")
}
