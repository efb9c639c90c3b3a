package answers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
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
		{"MEMORY STATS", array(bulk("keys.count"), ":1\r\n"), array(bulk("keys.count"), ":2\r\n"), "MEMORY STATS: in array integer of another value"},
		{"MEMORY STATS", array(bulk("db.0"), array(bulk("main"), ":1\r\n")), array(bulk("db.0"), array(bulk("main"), ":2\r\n")), "mask"},
		{"MEMORY MALLOC-STATS", bulk("a\nb\n"), bulk("a\nc\nd\n"), "mask"},
		{"MEMORY MALLOC-STATS", bulk("a\nb\n"), ":1\r\n", "MEMORY MALLOC-STATS: integer, not text"},
		{"XINFO GROUPS", array(array(bulk("lag"), ":1\r\n")), array(array(bulk("lag"), ":3\r\n")), "XINFO GROUPS: field lag of another value"},
		{"CONFIG GET", array(bulk("repl-backlog-size"), bulk("1")), array(bulk("repl-backlog-size"), bulk("2")), "CONFIG GET: field repl-backlog-size of another value"},
		{"MEMORY STATS", array(bulk("fragmentation"), bulk("1.5")), array(bulk("fragmentation"), bulk("9.5")), "mask"},
		{"MEMORY STATS", array(bulk("peak"), ":1\r\n", bulk("fragmentation"), bulk("1.5")), array(bulk("peak"), ":1\r\n"), "MEMORY STATS: lacks fields fragmentation"},
		{"HELLO", array(bulk("proto"), ":2\r\n"), array(bulk("proto"), ":2\r\n", bulk("zone"), bulk("a")), "HELLO: extra fields zone"},
		{"COMMAND LIST", array(bulk("get")), array(bulk("get"), bulk("gained")), "reference-lacks"},
	} {
		reply := func(text string) *Transcript {
			return transcript(Answer{Step: 1, Command: c.command, At: 1, Text: text})
		}
		if got := describe(Pair{Reference: reply(c.want), Target: reply(c.got), Added: addition.Names{Commands: []string{"GAINED"}, Fields: []string{"allowed"}}}); got != c.result {
			t.Errorf("%s %q: %s, want %s", c.command, c.got, got, c.result)
		}
	}
}

func TestWhatElseAConnectionShows(t *testing.T) {
	unasked := func(text string) Answer { return Answer{Kind: Message, Step: 2, At: 2, Text: text} }
	a, b := unasked(array(bulk("message"), bulk("c"), bulk("a"))), unasked(">2\r\n"+bulk("invalidate")+"_\r\n")
	replyAt := func(step int) Answer {
		return Answer{Step: 1, Command: "BLPOP", At: step, Text: "*-1\r\n"}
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
		{nil, []Answer{{Kind: Close, Step: 2, At: 2}}, "a connection: closed"},
		{[]Answer{replyAt(3)}, []Answer{replyAt(2)}, "a reply: earlier"},
		{[]Answer{replyAt(3)}, nil, "a reply: later"},
		{[]Answer{replyAt(10)}, nil, string(outcome.AfterFailure)},
	} {
		if got := describe(Pair{Reference: transcript(c.want...), Target: transcript(c.got...)}); got != c.result {
			t.Errorf("%v against %v: %s, want %s", c.got, c.want, got, c.result)
		}
	}
}

// A client waits in step 1 with a write behind it, and another client reads that key in step 3.
func TestClientThatIsWokenEarlyComesFirst(t *testing.T) {
	run := func(wokenAt int, waited, read string) *Transcript {
		return transcript(
			Answer{Actor: "c2", Step: 3, Command: "GET", At: 3, Text: read},
			Answer{Actor: "c1", Step: 1, Command: "WAIT", At: wokenAt, Text: waited},
		)
	}
	for name, c := range map[string]struct {
		other *Transcript
		first string
	}{
		"with another reply":        {run(1, ":1\r\n", bulk("x")), "c1"},
		"with the same reply":       {run(1, ":0\r\n", bulk("x")), "c1"},
		"in the step of the read":   {run(3, ":1\r\n", bulk("x")), "c2"},
		"after the read has failed": {run(4, ":0\r\n", bulk("x")), "c2"},
	} {
		usual := run(5, ":0\r\n", "$-1\r\n")
		for _, p := range []Pair{{Reference: usual, Target: c.other}, {Reference: c.other, Target: usual}} {
			if found, _ := p.Compare(); len(found) != 2 || found[0].Place.Actor != c.first || !found[0].MayChangeReplies() {
				t.Errorf("%s: %+v, want %s first", name, found, c.first)
			}
		}
	}
}

// Both builds have lost a reply, so that of MEMORY USAGE stands in the place of another. A wrong value is then missed, and a wrong type is not.
func TestRepliesAfterALostOne(t *testing.T) {
	reply := func(text string) *Transcript {
		t := transcript(Answer{Actor: "c", Step: 1, Command: "HELLO", At: 2, Text: text})
		t.Unpaired = map[string]bool{"c": true}
		return t
	}
	for text, want := range map[string]string{":56\r\n": string(outcome.AfterFailure), "$-1\r\n": "HELLO: nil, not integer"} {
		if got := describe(Pair{Reference: reply(":48\r\n"), Target: reply(text)}); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

// The builds answer want and got under the first seed, and the reference answers again under another.
func TestReferenceAgainstItself(t *testing.T) {
	hits := func(n int) string { return bulk(fmt.Sprintf("hits:%d\r\n", n)) }
	for _, c := range []struct {
		command, want, got, again string
		likeness                  noise.Likeness
	}{
		{"INFO", hits(1000), hits(2000), hits(1000), noise.NoSymptom},
		{"INFO", hits(1000), hits(2000), hits(1010), noise.OtherSymptom},
		{"INFO", hits(1000), hits(2000), hits(1200), noise.SameSymptom},
		{"INFO", hits(1000), hits(1040), hits(1001), noise.SameSymptom},
		{"INFO", hits(1), hits(8), hits(2), noise.SameSymptom},
		{"PEXPIRETIME", ":1800000000000\r\n", ":-1\r\n", ":1800000000090\r\n", noise.OtherSymptom},
		{"PEXPIRETIME", ":1800000000000\r\n", ":1800000001000\r\n", ":1800000000090\r\n", noise.OtherSymptom},
		{"PEXPIRETIME", ":1800000000000\r\n", ":1800000000100\r\n", ":1799999999910\r\n", noise.SameSymptom},
		{"SRANDMEMBER", bulk("a"), "-ERR no\r\n", bulk("b"), noise.OtherSymptom},
		{"SRANDMEMBER", bulk("a"), bulk("z"), bulk("b"), noise.SameSymptom},
		{"SPOP", array(bulk("a")), array(bulk("z")), array(bulk("b"), bulk("c")), noise.SameSymptom},
	} {
		reply := func(text string) *Transcript {
			return transcript(Answer{Step: 1, Command: c.command, At: 1, Text: text})
		}
		first := Pair{Reference: reply(c.want), Target: reply(c.got)}
		found, _ := first.Compare()
		runs := RerunsOf(first)
		runs.Add(Reference, reply(c.again))
		if got := runs.Reference(found[0]); got != c.likeness {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestNumbersThatOnlyRealTimeMoves(t *testing.T) {
	client := func(age, out int) string {
		return bulk(fmt.Sprintf("id=3 addr=a:1 laddr=a:2 age=%d idle=0 flags=N cmd=get tot-net-out=%d\n", age, out))
	}
	run := func(memory, text string, second int64) *Transcript {
		t := transcript(Answer{Step: 1, Command: "MEMORY USAGE", At: 1, Text: memory})
		t.Add(Answer{Step: 2, Command: "CLIENT INFO", At: 2, Text: text})
		t.Times = map[Place]time.Time{{Step: 2}: time.Unix(second, 0)}
		return t
	}
	for name, c := range map[string]struct {
		target *Transcript
		want   string
	}{
		"ten times the bytes":     {run(":96\r\n", client(3, 50), 3), "a client: tot-net-out; equal"},
		"a longer masked reply":   {run(":104\r\n", client(3, 6), 3), "mask"},
		"another age":             {run(":96\r\n", client(4, 5), 3), "a client: age; equal"},
		"another age, when later": {run(":104\r\n", client(4, 6), 4), "mask"},
	} {
		if got := describe(Pair{Reference: run(":96\r\n", client(3, 5), 3), Target: c.target}); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// Another seed always answers at another instant. That must not hide that a number varies on the reference.
func TestTimedNumberThatVariesOnTheReference(t *testing.T) {
	run := func(seconds, instant int64) *Transcript {
		t := transcript(Answer{Step: 1, Command: "LASTSAVE", At: 1, Text: fmt.Sprintf(":%d\r\n", seconds)})
		t.Times = map[Place]time.Time{{Step: 1}: time.UnixMilli(instant)}
		return t
	}
	first := Pair{Reference: run(47, 1), Target: run(49, 1)}
	found, _ := first.Compare()
	for again, want := range map[int64]noise.Likeness{47: noise.NoSymptom, 48: noise.SameSymptom} {
		runs := RerunsOf(first)
		runs.Add(Reference, run(again, 2))
		if got := runs.Reference(found[0]); got != want {
			t.Errorf("%d: got %d, want %d", again, got, want)
		}
	}
}

// A new mask for the clock must not hide its number in virtual time.
func TestEveryMaskForTheClockIsLifted(t *testing.T) {
	// The first measures memory, and the swarm applies no mask to DEBUG.
	lifted := map[string]bool{"info-reply-buffer": true, "debug-object-lru": true, "debug-object-idle": true}
	for _, numbers := range timedNumbers {
		for _, n := range numbers {
			lifted[n.mask] = true
		}
	}
	for _, m := range mask.All() {
		if m.Reason == "It depends on the clock." && !lifted[m.Name] {
			t.Errorf("%s is missing from timedNumbers", m.Name)
		}
		delete(lifted, m.Name)
	}
	if len(lifted) > 0 {
		t.Errorf("no such masks: %v", lifted)
	}
}

// The target has lost the reply of step 2, so that the next one takes its place.
func TestStepsBeforeACheckThatOneBuildBreaks(t *testing.T) {
	reply := func(step, at int, text string) Answer {
		return Answer{Step: step, Command: "GET", At: at, Text: text}
	}
	reference := transcript(reply(1, 1, bulk("a")), reply(2, 2, bulk("b")), reply(3, 3, ":1\r\n"))
	target := transcript(reply(1, 1, "$-1\r\n"), reply(2, 3, ":1\r\n"))
	target.Broken, target.LosesReplies = []string{"replies"}, true
	if got := describe(Pair{Reference: reference, Target: target}); got != "GET: nil, not bulk; after-failure" {
		t.Error(got)
	}
}
