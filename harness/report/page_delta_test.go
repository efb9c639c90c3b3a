package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

var who = map[string]string{"recorded": "recorded", "oracle": "redis", "target": "mine"}

// marked writes spans as text with what differs in brackets.
func marked(list []Span) string {
	var b strings.Builder
	for _, s := range list {
		if s.Mark {
			s.Text = "[" + s.Text + "]"
		}
		b.WriteString(s.Text)
	}
	return b.String()
}

func stepOf(want, got []string) *evidence.StepEntry {
	return &evidence.StepEntry{
		Verdict: verdict.Fail, Want: want, Oracle: &evidence.AnswerEntry{Lines: want}, Target: &evidence.AnswerEntry{Lines: got},
	}
}

// Packets are compared field by field, whichever line a field is on.
func TestPacketDelta(t *testing.T) {
	d := newDelta(stepOf(
		[]string{"PING sender=$a.id", "  ver=1 port=$a.port", "  flags=master,myself state=ok", "  gossip x addr=1", "  gossip y addr=2"},
		[]string{"PONG sender=$a.id", "  ver=1 port=$a.port", "  flags=master,myself,0x1800 state=ok", "  count=3", "  gossip y addr=2", "  ext shardid s"},
	), who)
	var got []string
	for _, r := range d.Rows {
		got = append(got, fmt.Sprintf("%s (%s): %s -> %s", r.Label, r.Meaning, marked(r.Want), marked(r.Got)))
	}
	want := []string{
		"type (type of the packet): [PING] -> [PONG]",
		"flags (node flags of the sender): master,myself -> master,myself[,0x1800]",
		"count (announced number of gossip entries):  -> [3]",
		"body (): gossip x addr=1 -> ",
		"body ():  -> ext shardid s",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if d.Packet != "PONG" || d.Same != "sender=$a.id ver=1 port=$a.port state=ok gossip y addr=2" {
		t.Errorf("%s, the same: %s", d.Packet, d.Same)
	}
	if s := d.short(); s.Label != "type" || marked(s.Got) != "[PONG]" {
		t.Errorf("in short %+v", s)
	}
}

// A missing packet is not compared field by field.
func TestDeltaWithoutPacket(t *testing.T) {
	d := newDelta(stepOf([]string{"FAIL sender=$a.id", "  ver=1"}, []string{"nothing"}), who)
	if d.Packet != "" || len(d.Rows) != 2 || marked(d.Rows[0].Got) != "[nothing]" {
		t.Errorf("%+v", d)
	}
}

// Long answers are cut to what differs, and the page says how much is left out.
func TestLongDelta(t *testing.T) {
	var want, got []string
	for i := range 500 {
		want = append(want, fmt.Sprintf("line %d", i))
	}
	got = append(got, want...)
	got[250] = strings.Repeat("x", 5000)
	d := newDelta(stepOf(want, got), who)
	if len(d.Rows) != 1+2*contextLines+1+1 || d.Rows[0].Equal != 250-contextLines || d.Rows[len(d.Rows)-1].Equal != 249-contextLines {
		t.Errorf("%d rows, %+v", len(d.Rows), d.Rows[0])
	}
	if n := len(text(d.Rows[1+contextLines].Got)); n > maxSpan+10 {
		t.Errorf("a line of %d characters", n)
	}
	for i := range got {
		got[i] = "other"
	}
	if d := newDelta(stepOf(want, got), who); len(d.Rows) != maxRows || d.More != 500-maxRows {
		t.Errorf("%d rows and %d more", len(d.Rows), d.More)
	}
}

func TestFaultDelta(t *testing.T) {
	s := stepOf([]string{"+OK"}, []string{"+OK"})
	s.Target.Fault = "invariant of a: \x1b"
	if d := newDelta(s, who); d.Fault != `invariant of a: \x1b` || len(d.Rows) != 0 {
		t.Errorf("%+v", d)
	}
}

// Lines are compared word by word. Very long ones are compared only by prefix and suffix.
func TestMarks(t *testing.T) {
	a := strings.Repeat("ab ", 1<<19)
	for _, c := range []struct{ want, got, marks string }{
		{"-ERR SELECT is not allowed", "-ERR DB index is out of range", "-ERR [SELECT is not allowed] | -ERR [DB index is out of range]"},
		{"master,myself", "master,myself,0x1800", "master,myself | master,myself[,0x1800]"},
		{a + "x" + a, a + "yz" + a, a + "[x]" + a + " | " + a + "[yz]" + a},
	} {
		w, g := marks(c.want, c.got)
		if got := marked(w) + " | " + marked(g); got != c.marks {
			t.Errorf("%.100s, want %.100s", got, c.marks)
		}
	}
}
