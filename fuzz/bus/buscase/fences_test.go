package buscase

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// episodeLines returns the steps of an episode's case between the handshakes and the final checks.
func episodeLines(e *busgen.Episode) (lines []string) {
	c := Compared(e, Target{}, Focus{})
	for i := range c.Sections {
		if c.Sections[i].Title != "episode" {
			continue
		}
		for _, st := range c.Sections[i].Steps {
			if strings.Contains(st.Text(), " totlen=9 ") {
				return lines
			}
			words := strings.Fields(st.Text())
			if len(words) > 3 && words[1] == "send" {
				words = slices.Concat(words[:3], words[len(words)-1:])
			}
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return lines
}

// A fence separates a packet from later steps on other links.
func TestCaseHasFences(t *testing.T) {
	p, q, u := busgen.Link{Actor: busgen.ActorP, Which: busgen.Out}, busgen.Link{Actor: busgen.ActorQ, Which: busgen.Out}, busgen.Link{Actor: busgen.ActorU, Which: busgen.Out}
	frame := func(l busgen.Link) []byte { return busgen.AppendFence(nil, l, nil) }
	send := func(l busgen.Link) busgen.Op { return busgen.Op{Do: busgen.DoSend, Link: l, Frame: frame(l)} }
	flood := func(l busgen.Link) busgen.Op {
		f := frame(l)
		bus.View(f).SetVer(7)
		return busgen.Op{Do: busgen.DoSend, Link: l, Frame: f, Flood: true}
	}
	half := func(l busgen.Link) busgen.Op { return busgen.Op{Do: busgen.DoSend, Link: l, Frame: frame(l)[:100]} }
	for _, tc := range []struct {
		ops  []busgen.Op
		want string
	}{
		{
			[]busgen.Op{send(p), send(p), send(q)}, "p send PING link=out|p send PING link=out|p fence a within=5s link=out|q send PING link=out|q fence a within=5s link=out",
		},
		{
			[]busgen.Op{send(p), {Do: busgen.DoAdmin, Args: []string{"CLUSTER", "BUMPEPOCH"}}, send(p)},
			"p send PING link=out|p fence a within=5s link=out|a CLUSTER BUMPEPOCH|p send PING link=out|p fence a within=5s link=out",
		},
		{[]busgen.Op{send(p), {Do: busgen.DoClose, Link: p}}, "p send PING link=out|p fence a within=5s link=out|p close link=out"},
		// A flood has no fences inside, but each of its links ends with one.
		{[]busgen.Op{send(p), flood(q), flood(u)}, "p send PING link=out|p fence a within=5s link=out|q send PING link=out|u send PING link=out|" +
			"q fence a within=5s link=out|u send PING link=out|u fence a within=5s link=out|q send PING link=out|q fence a within=5s link=out"},
		// A link with a partial packet cannot be fenced, so the fence comes first.
		{[]busgen.Op{send(p), half(p), send(q)}, "p send PING link=out|p fence a within=5s link=out|p send PING link=out|p close link=out|" +
			"q send PING link=out|q fence a within=5s link=out"},
	} {
		e := &busgen.Episode{
			Met: []int{busgen.ActorP, busgen.ActorQ}, Ops: slices.Concat([]busgen.Op{{Do: busgen.DoDial, Link: p}, {Do: busgen.DoDial, Link: q}, {Do: busgen.DoDial, Link: u}},
				tc.ops),
		}
		got := strings.Join(episodeLines(e)[3:], "|")
		if got != tc.want {
			t.Errorf("got\n%s\nwant\n%s", strings.ReplaceAll(got, "|", "\n"), strings.ReplaceAll(tc.want, "|", "\n"))
		}
	}
}
