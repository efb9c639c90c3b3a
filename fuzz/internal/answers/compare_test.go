package answers

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/addition"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

func bulk(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

func array(members ...string) string {
	return fmt.Sprintf("*%d\r\n%s", len(members), strings.Join(members, ""))
}

func transcript(all ...Answer) *Transcript {
	t := &Transcript{Reached: 9}
	for _, a := range all {
		t.Add(a)
	}
	return t
}

// describe returns the symptoms, or else the outcome of the only answer.
func describe(p Pair) string {
	found, others := p.Compare()
	var words []string
	for _, d := range found {
		words = append(words, strings.TrimPrefix(d.Symptom.String(), "divergence "))
	}
	for o := range others {
		words = append(words, string(o))
	}
	return strings.Join(words, "; ")
}

func TestReplies(t *testing.T) {
	const client = "id=3 addr=a:1 laddr=a:2 flags=N tot-mem=%d multi=%d cmd=get\n"
	for _, c := range []struct{ command, want, got, result string }{
		{"GET", bulk("a"), bulk("a"), "equal"},
		{"GET", bulk("a"), bulk("b"), "GET: bulk of another value"},
		{"GET", "-ERR a b c d e f g h i old 1\r\n", "-ERR a b c d e f g h i new 2\r\n", "GET: -ERR a b c d e f g h i new N, not -ERR a b c d e f g h i old N"},
		{"EVAL", bulk("# Server\r\nredis_build_id:1\r\n"), bulk("# Server\r\nredis_build_id:2\r\n"), "mask"},
		{"KEYS", array(bulk("a"), bulk("b")), array(bulk("b"), bulk("a")), "mask"},
		{"INFO", bulk("# Server\r\nfork_version:1\r\n# M\r\nused_memory:50\r\n"), bulk("# Server\r\nfork_version:2\r\n# M\r\nused_memory:70\r\n"), "mask"},
		{"INFO", bulk("hits:1\r\nrole:master\r\n"), bulk("# New\r\ngained:1\r\nhits:2\r\nrole:slave\r\n"), "INFO: extra fields gained; counter: hits; INFO: role"},
		{"INFO", bulk("hits:1\r\n"), bulk("hits:1\r\nallowed:1\r\n"), "added"},
		{"INFO", bulk("cmdstat_a:calls=1\r\n"), bulk("cmdstat_a:calls=1\r\ncmdstat_b:calls=1\r\n"), "counter: cmdstat.calls"},
		{"INFO", bulk("total_net_output_bytes:1000\r\n"), bulk("total_net_output_bytes:1100\r\n"), "mask"},
		{"INFO", bulk("total_net_output_bytes:1000\r\n"), bulk("total_net_output_bytes:2000\r\n"), "counter: total_net_output_bytes"},
		{"CLIENT INFO", bulk(fmt.Sprintf(client, 1, 1)), bulk(fmt.Sprintf(client, 2, 2)), "CLIENT INFO: in text multi"},
		{"ACL LOG", array(bulk(fmt.Sprintf(client, 1, 1))), array(bulk(fmt.Sprintf(client, 2, 1))), "mask"},
		{"MEMORY STATS", array(bulk("keys.count"), ":1\r\n"), array(bulk("keys.count"), ":2\r\n"), "mask"}, // that rule misses a count
		{"HELLO", array(bulk("proto"), ":2\r\n"), array(bulk("proto"), ":2\r\n", bulk("zone"), bulk("a")), "HELLO: extra fields zone"},
		{"COMMAND LIST", array(bulk("get")), array(bulk("get"), bulk("gained")), "reference-lacks"},
	} {
		reply := func(text string) *Transcript {
			return transcript(Answer{Place: Place{Step: 1}, Command: c.command, At: 1, Text: text})
		}
		if got := describe(Pair{reply(c.want), reply(c.got), addition.Names{Commands: []string{"GAINED"}, Fields: []string{"allowed"}}}); got != c.result {
			t.Errorf("%s %q: %s, want %s", c.command, c.got, got, c.result)
		}
	}
}

func TestWhatElseAConnectionShows(t *testing.T) {
	unasked := func(text string) Answer { return Answer{Place: Place{Kind: Message, Step: 2}, At: 2, Text: text} }
	a, b := unasked(array(bulk("message"), bulk("c"), bulk("a"))), unasked(">2\r\n"+bulk("invalidate")+"_\r\n")
	replyAt := func(step int) Answer {
		return Answer{Place: Place{Step: 1}, Command: "BLPOP", At: step, Text: "*-1\r\n"}
	}
	for _, c := range []struct {
		want, got []Answer
		result    string
	}{
		{[]Answer{a, b}, []Answer{a}, "messages: one too few"},
		{nil, []Answer{b}, "messages: one too many"},
		{[]Answer{a, b}, []Answer{b, a}, "messages: another order"},
		{[]Answer{a}, []Answer{b}, "messages: another text"},
		{[]Answer{unasked("+1.000001 [0 lua] \"GET\"\r\n")}, []Answer{unasked("+2.000002 [0 lua] \"GET\"\r\n")}, "mask"},
		{[]Answer{unasked(":1\r\n")}, []Answer{unasked(":2\r\n")}, "mask"}, // without its request, a wrong value is missed
		{[]Answer{unasked(":1\r\n")}, []Answer{unasked("-ERR\r\n")}, "messages: another text"},
		{nil, []Answer{{Place: Place{Kind: Close, Step: 2}, At: 2}}, "a connection: closed"},
		{[]Answer{replyAt(3)}, []Answer{replyAt(2)}, "a reply: earlier"},
		{[]Answer{replyAt(3)}, nil, "a reply: later"},
		{[]Answer{replyAt(10)}, nil, string(outcome.AfterFailure)},
	} {
		if got := describe(Pair{Reference: transcript(c.want...), Target: transcript(c.got...)}); got != c.result {
			t.Errorf("%v against %v: %s, want %s", c.got, c.want, got, c.result)
		}
	}
}

// Both builds have lost a reply, so that of MEMORY USAGE stands in the place of another. A wrong value is then missed, and a wrong type is not.
func TestRepliesAfterALostOne(t *testing.T) {
	reply := func(text string) *Transcript {
		t := transcript(Answer{Place: Place{Actor: "c", Step: 1}, Command: "HELLO", At: 2, Text: text})
		t.Unpaired = map[string]bool{"c": true}
		return t
	}
	for text, want := range map[string]string{":56\r\n": string(outcome.AfterFailure), "$-1\r\n": "HELLO: nil, not integer"} {
		if got := describe(Pair{Reference: reply(":48\r\n"), Target: reply(text)}); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestCounterKeepsItsValueWhileItDriftsLittle(t *testing.T) {
	for values, want := range map[[3]string]bool{
		{":1000", ":2000", ":1010"}: true, {":1000", ":2000", ":1200"}: false, {":1000", ":1040", ":1001"}: false, {"1", "8", "2"}: false,
	} {
		first, rerun := Difference{Kind: Field, Want: values[0], Got: values[1]}, Difference{Kind: Field, Want: values[2], Got: values[1]}
		if first.SameValues(rerun) != want {
			t.Errorf("%q: want %t", values, want)
		}
	}
}
