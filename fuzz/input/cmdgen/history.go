package cmdgen

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
)

// History draws the commands of a long case on three keys of one type. Nothing in it depends on the clock, so every node that has the keys
// must describe them alike.
type History struct {
	// Keys are those that most commands name.
	Keys []string
	g    *Generator
}

// historyTimes are in seconds and in milliseconds. They are halfway between two multiples of 100 s, so they can be rounded after a MIGRATE.
var historyTimes = Texts("4102444850000", "4102444950000", "4102444850", "4102444950", "4102445050000", "0", "x")

// NewHistory returns the history of a seed for the keys with a hash tag. It is nil if sup has no command for the type that it has drawn.
func NewHistory(seed uint64, tag string, sup *Support) *History {
	g := NewGenerator(seed, TopologyOf(tag), nil, sup, 0)
	if g.Focus(); g.f.home == nil {
		return nil
	}
	g.vals[useDuration], g.vals[useUnixTime] = Texts("0", "-1", "x"), historyTimes
	g.run = slices.DeleteFunc(g.run, func(id uint16) bool { return g.cat.Blocks(id) && g.cat.All[id].family != FamStream })
	return &History{Keys: Strings(g.f.home.Keys[FamAny]), g: g}
}

// Commands returns about n commands, none of which blocks.
func (h *History) Commands(n int) (out [][]string) {
	g, w := h.g, &Window{Target: h.g.target}
	for range n {
		g.f.chooseSlot()
		if g.f.focus == FamStream && g.r.IntN(8) == 0 {
			g.prime(w)
		}
		c := g.pickRun()
		if strings.HasPrefix(c.Name, "sort") && g.target.Reference.Has(bugs.SortStaleErrno) { // the case would be held back as a whole
			g.Held[bugs.SortStaleErrno]++
			continue
		}
		g.f.noBlock = true
		g.Put(w, c, g.f.command(c))
	}
	for i := range w.Len() {
		if argv := w.Argv(i); !expiresLater(argv) {
			if before, ok := h.keepReplicaEqual(argv); ok {
				out = append(append(out, before...), Strings(argv))
			}
		}
	}
	return out
}

// keepReplicaEqual avoids the bugs by which the reference's replica would differ from its master, and so from a correct target's. It
// returns the commands to send before argv, or false if argv is held back.
func (h *History) keepReplicaEqual(argv [][]byte) (before [][]string, ok bool) {
	for _, bug := range h.g.target.Reference.Unreplicated(argv) {
		if bug != bugs.EmptyConsumerIsNotReplicated || !h.g.runs(h.g.id("xgroup|createconsumer")) {
			h.g.Held[bug]++
			return nil, false
		}
		before = createConsumers(argv)
	}
	return before, true
}

// createConsumers returns the commands that create the consumer of an XREADGROUP, XCLAIM or XAUTOCLAIM in each of its streams.
func createConsumers(argv [][]byte) (out [][]string) {
	create := func(key, group, consumer []byte) {
		out = append(out, []string{"XGROUP", "CREATECONSUMER", string(key), string(group), string(consumer)})
	}
	if !isOption(argv[0], "XREADGROUP") {
		if len(argv) > 3 {
			create(argv[1], argv[2], argv[3])
		}
		return out
	}
	var group, consumer []byte
	for i := 1; i+2 < len(argv); i++ {
		switch rest := argv[i+1:]; {
		case isOption(argv[i], "GROUP"):
			group, consumer = rest[0], rest[1]
			i += 2
		case isOption(argv[i], "STREAMS"):
			for _, key := range rest[:len(rest)/2] {
				create(key, group, consumer)
			}
			return out
		}
	}
	return nil
}

// Held counts the commands that were left out, by the bug of the reference that they could trigger.
func (h *History) Held() map[string]uint64 { return h.g.Held }

// expiresLater reports whether a wrong count of keys or fields has made a word the value of a relative time.
func expiresLater(argv [][]byte) bool {
	for i := 2; i+1 < len(argv); i++ {
		if (isOption(argv[i], "EX") || isOption(argv[i], "PX")) && len(argv[i+1]) > 2 {
			return true
		}
	}
	return false
}

// Queue is a round in which clients wait for the first two keys.
type Queue struct {
	// Before leaves those keys so that each of Waiters blocks. After serves every client that still waits, whatever has happened in between.
	Before, Waiters, After [][]string
}

// waits has the calls that block, by family. K stands for a key, and L for the other one.
var waits = [families][]string{
	FamList: {
		"BLPOP K 0", "BLPOP K L 0", "BRPOP K L 0", "BLMOVE K L LEFT RIGHT 0", "BLMOVE K K RIGHT LEFT 0", "BRPOPLPUSH K L 0",
		"BLMPOP 0 2 K L LEFT COUNT 2", "BLMPOP 0 1 K RIGHT",
	},
	FamZset: {"BZPOPMIN K 0", "BZPOPMIN K L 0", "BZPOPMAX K L 0", "BZMPOP 0 2 K L MAX COUNT 2", "BZMPOP 0 1 K MIN"},
	FamStream: {
		"XREAD BLOCK 0 STREAMS K $", "XREAD BLOCK 0 STREAMS K L $ $", "XREAD COUNT 1 BLOCK 0 STREAMS K L 5-0 $",
		"XREADGROUP GROUP g c1 COUNT 1 BLOCK 0 STREAMS K >", "XREADGROUP GROUP g c2 BLOCK 0 STREAMS K L > >",
		"XREADGROUP GROUP g c2 NOACK BLOCK 0 STREAMS K >",
	},
}

// fills have the command that gives a key more than all waiters can take. Deleting a stream ends the wait of a consumer group.
var fills = [families]string{
	FamList:   "RPUSH K 1 2 3 4 5 6 7 8 9 10 11 12",
	FamZset:   "ZADD K 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h 9 i 10 j 11 k 12 l",
	FamStream: "XADD K 8-0 f v",
}

// MaxWaiters is the length of the longest queue.
const MaxWaiters = 5

// Queue draws a round with waiting clients. It has none if no command blocks on this type of key.
func (h *History) Queue() (q Queue) {
	g, family := h.g, h.g.f.focus
	call := func(text string, first int) []string {
		words := strings.Fields(text)
		for i, word := range words {
			if at := slices.Index([]string{"K", "L"}, word); at >= 0 {
				words[i] = h.Keys[(first+at)%2]
			}
		}
		return words
	}
	for range 1 + g.r.IntN(MaxWaiters) {
		if waits[family] == nil {
			return q
		}
		if words := call(pick(g.r, waits[family]), g.r.IntN(2)); g.runs(g.cat.IDOf(Texts(words...))) {
			q.Waiters = append(q.Waiters, words)
		}
	}
	q.Before, q.After = [][]string{call("DEL K L", 0)}, [][]string{call("DEL K L", 0)}
	for key := range 2 {
		if family == FamStream {
			q.Before = append(q.Before, call(pick(g.r, []string{"XADD K 1-1 f v", "XADD K 2-0 f v", "TYPE K"}), key), call("XGROUP CREATE K g $ MKSTREAM", key))
		}
		q.After = append(q.After, call(fills[family], key))
	}
	q.Waiters = slices.DeleteFunc(q.Waiters, func(words []string) bool {
		before, ok := h.keepReplicaEqual(Texts(words...))
		q.Before = append(q.Before, before...)
		return !ok
	})
	return q
}
