package runner_test

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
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
	packet := verb.Packet{Type: word, Fields: words, Lines: lines}
	awaited := verb.Awaited{Type: new(bus.Type), Link: word, Within: d, With: word, Show: ""}
	question := verb.Question{Words: words, Fields: lines}
	send := verb.Send{Commands: [][]scenario.Word{words}}
	v := &verb.Verb{Name: "", Where: verb.Where(""), Usage: "", Doc: ""}
	_ = verb.Sent{Step: new(scenario.Step), Puppet: "", Frame: []byte{}}
	for _, op := range []verb.Op{
		&verb.StartNode{Name: "", FromOracle: false, Directives: []verb.Directive{{Key: "", Value: word}}, Lines: lines},
		&verb.Command{Words: words, Fields: lines},
		&send,
		&verb.Recv{Count: 1, Within: d},
		&verb.StartPuppet{Name: "", Fields: words},
		&verb.Set{Fields: words},
		&verb.Dial{To: "", Link: word},
		&verb.SendPacket{Packet: packet, Link: word, Cuts: []int{}, Times: 1},
		&verb.RecvPacket{Awaited: awaited},
		&verb.Reply{Awaited: awaited, Packet: packet},
		&verb.Fence{Node: "", Link: word, Within: d},
		&verb.CloseLink{Link: word},
		&verb.Listen{},
		&verb.Accept{Within: d},
		&verb.ClientRecv{Count: 1, Within: d, With: word},
		&verb.ClientSend{Send: send},
		&verb.ClientAnswer{Text: word},
		&verb.ClientClose{},
		&verb.Wait{Node: "", Conn: "", For: d, Question: question},
		&verb.Agree{Nodes: lines, Within: d, Question: question},
		&verb.Snapshot{Node: ""},
		&verb.Kill{Node: ""},
		&verb.Restart{Node: "", Other: false},
		&verb.Pause{Node: ""},
		&verb.Resume{Node: ""},
		&verb.Partition{From: "", To: lines, Both: true, How: relay.Reset, By: d},
	} {
		st := verb.Reading{Step: new(scenario.Step), Actor: "a", Conn: "", Verb: v, Op: op, Err: nil}
		if st.Fixed() != 0 || !st.Mentions("a") {
			t.Errorf("%T: %d fixed words, mentions its actor: %v", op, st.Fixed(), st.Mentions("a"))
		}
	}
}
