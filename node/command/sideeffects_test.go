package command

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// send runs commands on the mirrored engine. They are separated by semicolons.
func (m mirror) send(t *testing.T, commands string) {
	t.Helper()
	for line := range strings.SplitSeq(commands, ";") {
		if reply := m.of.eval(strings.Fields(line)...); strings.HasPrefix(reply, "-") {
			t.Fatalf("%s: %s", line, reply)
		}
	}
}

// Redis does not propagate these side effects, so no recorded case can hold them. The names are those of fixtures/bugs.yaml.
func TestSideEffectsArePropagated(t *testing.T) {
	const entries = "XADD b 4 f v; XADD b 5 f v; "
	const pending = entries + "XGROUP CREATE b g 0; XREADGROUP GROUP g c STREAMS b >; "
	for bug, inputs := range map[string][]string{
		"empty-consumer-is-not-replicated": {
			pending + "XREADGROUP GROUP g d STREAMS b >",
			pending + "XREADGROUP GROUP g d STREAMS b 0",
			pending + "XREADGROUP GROUP g d BLOCK 0 STREAMS b >",
			pending + "XCLAIM b g d 0 9",
			pending + "XDEL b 4; XCLAIM b g d 0 4",
			pending + "XAUTOCLAIM b g d 60000 0",
		},
		"redelivery-is-not-replicated": {
			pending + "XREADGROUP GROUP g c COUNT 1 STREAMS b 0",
			pending + "XDEL b 4; XREADGROUP GROUP g c STREAMS b 0",
		},
		"acked-trim-is-not-replicated": {
			entries + "XTRIM b MINID ~ 5 ACKED",
			pending + "XADD b MINID ~ 5 DELREF 6 f v",
			pending + "XACK b g 5; XTRIM b MINID ~ 6 ACKED",
		},
		"delref-is-not-replicated": {
			pending + "XTRIM b MAXLEN 1; XDELEX b DELREF IDS 1 4",
			pending + "XDEL b 5; XDELEX b DELREF IDS 2 5 9",
		},
		"entries-read-is-not-replicated": {
			entries + "XGROUP CREATE b g 4 ENTRIESREAD 2; XREADGROUP GROUP g c STREAMS b >",
			entries + "XSETID b 5 ENTRIESADDED 9223372036854775807; XGROUP CREATE b g 4 ENTRIESREAD 9223372036854775807; XREADGROUP GROUP g c STREAMS b >",
		},
		"failed-bitfield-is-not-replicated": {
			"BITFIELD b OVERFLOW FAIL SET u8 0 999",
			"SET b v; BITFIELD b OVERFLOW FAIL INCRBY u8 80 999",
		},
	} {
		for _, commands := range inputs {
			t.Run(bug, func(t *testing.T) {
				m := newMirror(t, newRig(t))
				m.send(t, commands)
				m.check(t, commands)
			})
		}
	}
}

// An approximate trim depends on the master's nodes and on its LIMIT. The mirror must repeat it with nodes of the same or another size.
func TestApproximateTrimsArePropagated(t *testing.T) {
	const entries = 10
	random := rand.New(rand.NewPCG(1, 2))
	oneOf := func(words ...string) string { return words[random.IntN(len(words))] }
	m := newMirror(t, newRig(t, "stream-node-max-entries 3"))
	for range 500 {
		m.copy.expect("CONFIG SET stream-node-max-entries "+oneOf("2", "3", "100"), "+OK")
		m.send(t, "DEL b; XGROUP CREATE b g 0 MKSTREAM")
		for id := 1; id <= entries; id++ {
			m.send(t, fmt.Sprintf("XADD b %d f v", id))
		}
		m.send(t, fmt.Sprintf("XREADGROUP GROUP g c COUNT %d STREAMS b >", random.IntN(entries)))
		for range entries {
			m.send(t, fmt.Sprint(oneOf("XACK b g ", "XACK b g ", "XACK b g ", "XDEL b "), 1+random.IntN(entries)))
		}
		for range 2 {
			m.send(t, fmt.Sprintf("XTRIM b %s ~ %d LIMIT %s %s",
				oneOf("MINID", "MAXLEN"), random.IntN(entries+2), oneOf("0", "4"), oneOf("ACKED", "ACKED", "DELREF", "KEEPREF")))
			log := m.replay(t, "XTRIM")
			for _, query := range [][]string{{"XRANGE", "b", "-", "+"}, {"XPENDING", "b", "g"}} { // the bytes of the nodes differ
				if want, got := m.of.eval(query...), m.copy.eval(query...); got != want {
					t.Fatalf("%s: got %q, want %q, from %q", query, got, want, log)
				}
			}
		}
	}
}

// The count of added entries is unsigned, so it is no limit for entries-read once it has passed 2^63.
func TestEntriesReadAfterTheCountOverflows(t *testing.T) {
	m := newMirror(t, newRig(t))
	m.send(t, "XADD b 1 f v; XGROUP CREATE b g 0; XSETID b 1 ENTRIESADDED 9223372036854775807; XADD b 2 f v; "+
		"XCLAIM b g c 0 9 LASTID 1; XGROUP CREATE b h 0 ENTRIESREAD 5")
	m.of.expect("XINFO GROUPS b", "entries-read\r\n$-1\r\n", "entries-read\r\n:5\r\n")
	m.check(t, "XCLAIM")
}
