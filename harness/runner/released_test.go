package runner_test

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Programs that were written against a release still compile. apidiff does not look behind an alias, so this test names every released
// field and method of the types that are aliases now.
func TestReleasedStepTypes(t *testing.T) {
	var (
		word  scenario.Word
		words []scenario.Word
		lines []string
	)
	const d = time.Second
	packet := runner.Packet{Type: word, Fields: words, Lines: lines}
	awaited := runner.Awaited{Type: new(bus.Type), Link: word, Within: d, With: word, Show: ""}
	question := runner.Question{Words: words, Fields: lines}
	send := runner.Send{Commands: [][]scenario.Word{words}}
	v := &runner.Verb{Name: "", Where: runner.Where(""), Usage: "", Doc: ""}
	_ = runner.Sent{Step: new(scenario.Step), Puppet: "", Frame: []byte{}}
	for _, op := range []runner.Op{
		&runner.StartNode{Name: "", FromOracle: false, Directives: []runner.Directive{{Key: "", Value: word}}, Lines: lines},
		&runner.Command{Words: words, Fields: lines},
		&send,
		&runner.Recv{Count: 1, Within: d},
		&runner.StartPuppet{Name: "", Fields: words},
		&runner.Set{Fields: words},
		&runner.Dial{To: "", Link: word},
		&runner.SendPacket{Packet: packet, Link: word, Cuts: []int{}, Times: 1},
		&runner.RecvPacket{Awaited: awaited},
		&runner.Reply{Awaited: awaited, Packet: packet},
		&runner.Fence{Node: "", Link: word, Within: d},
		&runner.CloseLink{Link: word},
		&runner.Listen{},
		&runner.Accept{Within: d},
		&runner.ClientRecv{Count: 1, Within: d, With: word},
		&runner.ClientSend{Send: send},
		&runner.ClientAnswer{Text: word},
		&runner.ClientClose{},
		&runner.Wait{Node: "", Conn: "", For: d, Question: question},
		&runner.Agree{Nodes: lines, Within: d, Question: question},
		&runner.Snapshot{Node: ""},
		&runner.Kill{Node: ""},
		&runner.Restart{Node: "", Other: false},
		&runner.Pause{Node: ""},
		&runner.Resume{Node: ""},
		&runner.Partition{From: "", To: lines, Both: true, How: relay.Reset, By: d},
	} {
		st := runner.Reading{Step: new(scenario.Step), Actor: "a", Conn: "", Verb: v, Op: op, Err: nil}
		if st.Fixed() != 0 || !st.Mentions("a") {
			t.Errorf("%T: %d fixed words, mentions its actor: %v", op, st.Fixed(), st.Mentions("a"))
		}
	}
}
