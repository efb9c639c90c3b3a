// Package answers compares the answers of two builds to one input in virtual time. It uses the masks, the causes and the rules for counters that
// cases use.
//
// Invariant: a [Difference] depends on its two transcripts alone. Whether it is a change or noise is left to package judge, for which triage runs the
// input under other seeds.
package answers

import (
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/dataset"
)

// Kind says what is compared. Where several kinds differ, the first is the likeliest cause of the others.
type Kind int

// The kinds. Timing and Field are aspects of a reply, and no [Place] has them.
const (
	Reply   Kind = iota
	Data         // a key at the end of the run
	Close        // the end of a connection that the node has closed
	Message      // what a connection receives without having asked
	Timing       // the step during which a reply arrives, if it does
	Field        // a named value or a counter in a reply, which only reports a state
)

// Place identifies an answer in any run of one input.
type Place struct {
	Kind Kind
	// Actor is the connection, or for a key the node.
	Actor string
	// Step is the step of the request, counted from 1. For a message or a close, it is the step during which that arrived.
	Step int
	// Executed is set for a element of the reply to EXEC, whose request was first answered with QUEUED.
	Executed bool
	Key      string
}

// Answer is something that a client has received.
type Answer struct {
	Place
	// Command is in upper case, with its subcommand. It is empty if the request is not known.
	Command string
	// At is the step during which it has arrived. The end of the run counts as one more step.
	At int
	// Text is RESP.
	Text string
}

// Transcript records everything that the clients of one run received. The zero value is an empty transcript.
type Transcript struct {
	// Reached is the last step that was completed.
	Reached int
	// Data holds the final keys of each node that could be read.
	Data map[string]dataset.Data
	// Names has the name that stands for each node's id, which depends on the seed.
	Names map[string]string
	// Unpaired has the connections on which the server has lost or duplicated a reply, so that the other replies cannot be matched with their
	// requests.
	Unpaired map[string]bool
	// Times has the virtual time at which the last answer in each place has arrived.
	Times map[Place]time.Time
	// Broken names the checks that the run has broken. LosesReplies is set if one of them is about replies that do not come when they should.
	Broken       []string
	LosesReplies bool

	all     []Answer
	byPlace map[Place][]int
}

// Add appends an answer.
func (t *Transcript) Add(a Answer) {
	if t.byPlace == nil {
		t.byPlace = map[Place][]int{}
	}
	t.byPlace[a.Place], t.all = append(t.byPlace[a.Place], len(t.all)), append(t.all, a)
}

// Len returns the number of answers.
func (t *Transcript) Len() int { return len(t.all) }

// at returns the answers at a place that have arrived by a step.
func (t *Transcript) at(p Place, step int) (found []Answer) {
	for _, i := range t.byPlace[p] {
		if t.all[i].At <= step {
			found = append(found, t.all[i])
		}
	}
	return found
}

// Diff describes the first answer in which two transcripts differ, without any mask. It is empty if there is none.
func (t *Transcript) Diff(other *Transcript) string {
	const context = 60
	for i := range min(t.Len(), other.Len()) {
		if a, b := t.all[i], other.all[i]; a != b {
			from := max(0, commonPrefix(a.Text, b.Text)-context)
			return fmt.Sprintf("%s at step %d: %.120q, and %s at step %d: %.120q", a.Actor, a.At, a.Text[from:], b.Actor, b.At, b.Text[from:])
		}
	}
	if t.Len() != other.Len() {
		return fmt.Sprintf("%d replies, and %d", t.Len(), other.Len())
	}
	return ""
}

// Text returns all answers. It is equal for two transcripts that have no [Transcript.Diff].
func (t *Transcript) Text() string { return fmt.Sprintf("%#v", t.all) }

func commonPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
