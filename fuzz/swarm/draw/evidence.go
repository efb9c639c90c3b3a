package draw

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/counts"
)

// This file adds the steps that query a server's state, as evidence of what a trace has covered.

// These are the limits of [trace.Await], in milliseconds.
const (
	// atOnce is for what a node does as soon as it is scheduled.
	atOnce = 100
	// afterTimers is for what takes several ticks of the nodes' timers, such as a fork, a handshake or an election.
	afterTimers = 700
	// afterStart covers the two seconds in which a restarted master refuses keys.
	afterStart = 2600
)

// mark marks the last step, so that the run keeps its reply, and returns the mark's number.
func (e *episode) mark(m reach.Mark) int {
	last := &e.Steps[len(e.Steps)-1]
	last.Mark = e.plan.Add(m)
	return last.Mark
}

// ask adds a query to a node, and returns its mark. The mark is zero if the server lacks the command.
func (e *episode) ask(n trace.Role, command ...string) int {
	if !e.knows(command) {
		return 0
	}
	e.add(client{n, trace.Observer}, trace.Do, command...)
	return e.mark(reach.Mark{})
}

// knows reports whether all builds of the cluster have a command.
func (e *episode) knows(command []string) bool {
	c := e.Target.Catalog.Named(command)
	if c == nil || lacksFeatureOf(e.Target, c) {
		return false
	}
	return e.Setup.Reference == nil || e.Offer.Reference.Has(c.Name)
}

// prove adds a condition that must hold for the current event to count as covered.
func (e *episode) prove(holds func(replies ...[]byte) bool, marks ...int) {
	v := e.underway[len(e.underway)-1]
	v.Proofs = append(v.Proofs, reach.Proof{Marks: marks, Holds: holds})
}

// shows requires the marked reply to match pattern for the current event to count.
func (e *episode) shows(pattern string, mark int) {
	e.prove(func(replies ...[]byte) bool { return regexp.MustCompile(pattern).Match(replies[0]) }, mark)
}

// await waits until the reply to a query matches a pattern, and returns its mark.
func (e *episode) await(n trace.Role, ms int, pattern string, command ...string) int {
	mark := e.ask(n, command...)
	if mark != 0 {
		last := &e.Steps[len(e.Steps)-1]
		last.Verb, last.N, last.Until = trace.Await, ms, pattern
	}
	return mark
}

// reaches waits for a reply that matches pattern, and requires it for the current event to count.
func (e *episode) reaches(n trace.Role, ms int, pattern string, command ...string) {
	e.shows(pattern, e.await(n, ms, pattern, command...))
}

// changes sends a query. The returned function repeats it, and requires that the matches of pattern in the reply have changed.
func (e *episode) changes(n trace.Role, pattern string, command ...string) func() {
	before := e.ask(n, command...)
	return func() {
		e.prove(func(replies ...[]byte) bool {
			if replies[0][0] == '-' || replies[1][0] == '-' {
				return false
			}
			found := regexp.MustCompile(pattern)
			return !slices.EqualFunc(found.FindAll(replies[0], -1), found.FindAll(replies[1], -1), bytes.Equal)
		}, before, e.ask(n, command...))
	}
}

// listing returns the CLIENT LIST command for one client.
func listing(c client) []string { return []string{"CLIENT", "LIST", "ID", trace.ClientID.Of(c.name)} }

// look sends state queries on a connection, in one pipeline. It returns the marks, and the causes under which the ledger files the answers.
func (e *episode) look(c client, cause string, questions ...[]string) (marks []int, causes []string) {
	for _, q := range questions {
		if e.knows(q) {
			e.add(c, trace.Queue, q...)
			causes = append(causes, cause+": "+strings.Join(q, " "))
			marks = append(marks, e.mark(reach.Mark{Look: true, Cause: causes[len(causes)-1]}))
		}
	}
	if marks != nil {
		e.Steps[len(e.Steps)-1].Verb = trace.Do
	}
	return marks, causes
}

// queryNodeState asks a node for its states. INFO does not show migrations.
func (e *episode) queryNodeState(n trace.Role, cause string) (marks []int, causes []string) {
	questions := [][]string{{"INFO"}}
	if slices.ContainsFunc(e.underway, func(v *occurrence) bool { return v.node == trace.Other }) {
		questions = append(questions, []string{"CLUSTER", "NODES"}, []string{"CLUSTER", "INFO"}, []string{"CLUSTER", "GETSLOTMIGRATIONS"})
	}
	return e.look(client{n, trace.Observer}, cause, questions...)
}

func (e *episode) queryClientState(c client, cause string) (causes []string) {
	_, causes = e.look(c, cause, []string{"CLIENT", "INFO"})
	return causes
}

// askForFinalState asks each node for its topology, its clients and its counters, while the episode's directives and clients are still there.
func (e *episode) askForFinalState() {
	questions := [][]string{{"CLUSTER", "NODES"}, {"CLUSTER", "INFO"}, {"CLIENT", "LIST"}, {"INFO", "everything"}}
	for _, q := range slices.Concat(questions, counts.LogQueries) {
		if e.knows(q) {
			e.add(client{trace.All, trace.Observer}, trace.Do, q...)
		}
	}
	e.ask(e.serving, counts.SlotQuery...)
}
