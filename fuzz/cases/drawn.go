package cases

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// A drawn history has drawnTypes parts of drawnRounds rounds, with up to roundCommands commands in each. Rounds are short, so that a wrong
// value is read before it is overwritten.
const (
	drawnTypes    = 4
	drawnRounds   = 24
	roundCommands = 16
)

// drawnHistory sends commands drawn from the servers' command tables to a master with a replica, while clients block on the keys. It reads the
// keys on both nodes after each round, and again after moving their slot to another node. held counts the commands that are held back.
func (e *Engine) drawnHistory(r *rand.Rand, held *campaign.Stats) []scenario.Step {
	t, sup := newTransfer(r), *e.Support
	sup.Reference = e.run.Reference
	t.form()
	t.add(caserun.Step("c/read READONLY"))
	for _, d := range cmdgen.DrawConfig(r.Uint64(), sup.Directives) {
		for _, node := range []string{"a", "b", "c"} {
			t.add(caserun.Step("%s CONFIG SET %s %q", node, d[0], d[1]))
		}
	}
	var keys []string
	for range drawnTypes {
		h := cmdgen.NewHistory(r.Uint64(), strings.Trim(transferTag, "{}"), &sup)
		if h == nil {
			continue
		}
		keys = append(keys, h.Keys...)
		for range drawnRounds {
			t.round(h, e.run.Reference)
			t.add(caserun.Step("a %s", describe(h.Keys)), caserun.Step("a WAIT 1 0"), caserun.Step("c/read %s", describe(h.Keys)))
		}
		held.Add(&campaign.Stats{Held: h.Held()})
	}
	oneOf(r, t.transfers(e.env.Server.Lacks)...)()
	t.add(caserun.Step("%s %s", t.owner, describe(keys)))
	return t.steps
}

// round sends commands one at a time, in a pipelined window, in a transaction or from scripts. In half of the rounds, clients block first.
func (t *transfer) round(h *cmdgen.History, reference bugs.Detectors) {
	var q cmdgen.Queue
	if t.IntN(2) == 0 {
		q = h.Queue()
	}
	waiting := t.enqueue(q)
	commands := h.Commands(1 + t.IntN(roundCommands))
	switch t.IntN(4) {
	case 0:
		commands = append(append([][]string{{"MULTI"}}, commands...), []string{"EXEC"})
	case 1:
		for i, argv := range commands {
			call := append([]string{"EVAL", "return redis.pcall(unpack(ARGV))", "1", transferTag}, argv...)
			if reference.Command(cmdgen.Texts(call...)) == "" {
				commands[i] = call
			}
		}
	}
	if len(commands) > 1 && t.IntN(4) > 0 {
		t.add(caserun.Step("a window"))
	}
	t.send(commands)
	if len(waiting) > 0 {
		t.add(caserun.Step("a/read %s", describe(h.Keys)))
		t.send(q.After)
	}
	for _, client := range waiting {
		t.add(caserun.Step("%s recv within=%s", client, caserun.MaxLongWait))
	}
}

func (t *transfer) send(commands [][]string) {
	for _, argv := range commands {
		t.add(scenario.Step{Actor: "a", Words: scenario.Words(argv...)})
	}
}

// enqueue blocks the clients of a queue in order, may disconnect one, and returns the others.
func (t *transfer) enqueue(q cmdgen.Queue) (waiting []string) {
	if len(q.Waiters) == 0 {
		return nil
	}
	blocked := func() scenario.Step {
		return caserun.AwaitLong("a", "INFO clients | blocked_clients", fmt.Sprint("blocked_clients:", len(waiting)))
	}
	t.send(q.Before)
	for i, argv := range q.Waiters {
		waiting = append(waiting, fmt.Sprint("a/w", i))
		t.add(scenario.Step{Actor: waiting[i], Words: scenario.Words(append([]string{"send"}, argv...)...)}, blocked())
	}
	if i := t.IntN(2 * len(waiting)); i < len(waiting) {
		t.add(caserun.Step("%s close", waiting[i]))
		waiting = append(waiting[:i], waiting[i+1:]...)
		t.add(blocked())
	}
	return waiting
}
