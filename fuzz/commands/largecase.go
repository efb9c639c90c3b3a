package commands

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
)

// largeKey is the key of a large episode. All its other keys have the same hash tag.
const largeKey = "{large}k"

// largeData is something large: the command that writes it, and commands that read all of it in a defined order.
type largeData struct {
	write []string
	// group is how many arguments after the key belong together, if the write can be split into several commands. Otherwise it is 0.
	group int
	reads [][]string
}

// largeShape makes data in which a length, an argument count or a reply count is n.
type largeShape struct {
	name string
	slow bool // it has n arguments, which take seconds to send at 2^20
	make func(n int) largeData
}

var largeShapes = []largeShape{
	{"string", false, func(n int) largeData {
		return largeData{onKey("SET", filled(n)), 0, [][]string{onKey("GET"), onKey("GETRANGE", "1", "-2"), onKey("BITCOUNT")}}
	}},
	{"gap", false, func(n int) largeData {
		return largeData{onKey("SETRANGE", strconv.Itoa(n-1), "x"), 0, [][]string{onKey("GET"), onKey("BITPOS", "1")}}
	}},
	{"key", false, func(n int) largeData {
		key := largeKey + filled(n-len(largeKey))
		return largeData{[]string{"SET", key, "v"}, 0, [][]string{{"GET", key}, {"XPENDING", key + "none", "group"}}} // its error names the key
	}},
	{"item", false, func(n int) largeData {
		return largeData{onKey("RPUSH", "a", filled(n), "z"), 1, [][]string{onKey("LRANGE", "0", "-1"), onKey("LPOS", filled(n))}}
	}},
	{"field", false, func(n int) largeData {
		return largeData{onKey("HSET", filled(n), filled(n)), 2, [][]string{onKey("HGETALL"), onKey("HGET", filled(n))}}
	}},
	{"member", false, func(n int) largeData {
		return largeData{onKey("ZADD", "1", filled(n), "2", "m"), 2, [][]string{onKey("ZRANGE", "0", "-1", "WITHSCORES")}}
	}},
	{"entry", false, func(n int) largeData {
		return largeData{onKey("XADD", "1-1", "f", filled(n)), 0, [][]string{onKey("XRANGE", "-", "+")}}
	}},
	{"sample", false, func(n int) largeData {
		return largeData{onKey("SADD", "only"), 1, [][]string{onKey("SRANDMEMBER", strconv.Itoa(-n))}}
	}},
	{"list", true, func(n int) largeData {
		return largeData{onKey("RPUSH", numbered("m", n)...), 1, [][]string{onKey("LRANGE", "0", "-1"), onKey("LRANGE", "2", "-1")}}
	}},
	{"set", true, func(n int) largeData {
		members := numbered("m", n)
		return largeData{onKey("SADD", members...), 1, [][]string{onKey("SMISMEMBER", members...), onKey("SORT_RO", "ALPHA")}}
	}},
	{"hash", true, func(n int) largeData {
		fields := numbered("m", n/2)
		return largeData{onKey("HSET", paired(fields)...), 2, [][]string{onKey("HMGET", slices.Concat(fields, fields)...)}}
	}},
	{"zset", true, func(n int) largeData {
		return largeData{onKey("ZADD", paired(numbered("-", n/2))...), 2, [][]string{onKey("ZRANGE", "0", "-1", "WITHSCORES")}}
	}},
	{"stream", true, func(n int) largeData {
		return largeData{onKey("XADD", append([]string{"1-1"}, paired(numbered("m", n/2))...)...), 0, [][]string{onKey("XRANGE", "-", "+")}}
	}},
	{"keys", true, func(n int) largeData {
		keys := numbered(largeKey, n/2)
		return largeData{append([]string{"MSET"}, paired(keys)...), 0, [][]string{slices.Concat([]string{"MGET"}, keys, keys)}}
	}},
}

// onKey is a command on largeKey.
func onKey(name string, args ...string) []string { return append([]string{name, largeKey}, args...) }

// filled returns n bytes whose period divides no power of two, so that a piece that is lost or moved shows.
func filled(n int) string {
	const period = "abcdefghijklmnopqrstuvw"
	return strings.Repeat(period, n/len(period)+1)[:n]
}

// numbered returns n distinct words. A bare number could be mistaken for a port in a reply, so there is always a prefix.
func numbered(prefix string, n int) []string {
	words := make([]string, n)
	for i := range words {
		words[i] = prefix + strconv.Itoa(i)
	}
	return words
}

// paired has each word twice: as a name and as its value.
func paired(words []string) []string {
	pairs := make([]string, 0, 2*len(words))
	for _, w := range words {
		pairs = append(pairs, w, w)
	}
	return pairs
}

// The scripts of a large episode. Lua cannot unpack more than 8,000 values, so a long write is split.
const (
	scriptCall  = "return redis.pcall(ARGV[1], KEYS[1], unpack(ARGV, 2))"
	scriptSplit = "for i = 2, #ARGV, 1000 do redis.call(ARGV[1], KEYS[1], unpack(ARGV, i, math.min(i + 999, #ARGV))) end return #ARGV"
)

// The ways in which a command is sent.
const (
	sentDirectly      = "direct"
	sentInTransaction = "transaction"
	sentInScript      = "script"
)

// largeRoute is how the data gets from node a to node b.
type largeRoute struct {
	name  string
	needs []string // commands that the target must have
	steps func(b *largeBuilder)
}

var largeRoutes = []largeRoute{
	{"local", nil, func(b *largeBuilder) { b.write(); b.read("a") }},
	{"replication", []string{"psync"}, func(b *largeBuilder) { b.join(); b.replicate(); b.write(); b.readReplica() }},
	{"full-sync", []string{"psync"}, func(b *largeBuilder) { b.join(); b.write(); b.replicate(); b.readReplica() }},
	{"migrate", []string{"migrate", "restore-asking"}, (*largeBuilder).migrate},
	{"slot-snapshot", []string{"cluster|migration"}, func(b *largeBuilder) { b.join(); b.write(); b.importSlot(); b.readImported() }},
	{"slot-stream", []string{"cluster|migration", "multi"}, (*largeBuilder).writeDuringImport},
}

// largePlan is what a seed decides first.
type largePlan struct {
	shape       largeShape
	route       largeRoute
	power, size int // size is near 2 to the power
}

var largePowers = []int{16, 20}

func planLarge(seed uint64) largePlan {
	r := rand.New(rand.NewPCG(seed, 3))
	p := largePlan{shape: draw(r, largeShapes), route: draw(r, largeRoutes), power: draw(r, largePowers)}
	if p.shape.slow && r.IntN(2) == 0 {
		p.power = largePowers[0]
	}
	p.size = 1<<p.power + r.IntN(7) - 4 // the command's name and key may count too
	return p
}

func (p largePlan) String() string {
	return fmt.Sprintf("%s of size %d, %s", p.shape.name, p.size, p.route.name)
}

func largeToken(name string, power int) string { return fmt.Sprintf("large:%s-2^%d", name, power) }

// largeTokens are all coverage tokens of large episodes.
func largeTokens() []string {
	tokens := []string{"large:" + sentDirectly, "large:" + sentInTransaction, "large:" + sentInScript}
	for _, power := range largePowers {
		for _, s := range largeShapes {
			tokens = append(tokens, largeToken(s.name, power))
		}
		for _, r := range largeRoutes {
			tokens = append(tokens, largeToken(r.name, power))
		}
	}
	return tokens
}

// largeBuilder makes the case of a large episode.
type largeBuilder struct {
	r      *rand.Rand
	has    func(command string) bool
	data   largeData
	steps  []scenario.Step
	tokens []string // for coverage
}

// largeCase returns the case of a seed with its coverage tokens, or nil if the target lacks a command that the seed needs.
func largeCase(seed uint64, has func(command string) bool) (*scenario.Case, []string) {
	p := planLarge(seed)
	b := &largeBuilder{r: rand.New(rand.NewPCG(seed, 4)), has: has, data: p.shape.make(p.size)}
	b.data.reads = slices.DeleteFunc(b.data.reads, func(read []string) bool { return !has(read[0]) })
	if len(b.data.reads) == 0 ||
		slices.ContainsFunc(append([]string{b.data.write[0]}, p.route.needs...), func(name string) bool { return !has(name) }) {
		return nil, nil
	}
	b.tokens = []string{largeToken(p.shape.name, p.power), largeToken(p.route.name, p.power)}
	b.start("a")
	b.step("a", "CLUSTER ADDSLOTSRANGE 0 16383")
	b.wait("a", "CLUSTER INFO | cluster_state", "cluster_state:ok")
	p.route.steps(b)
	return &scenario.Case{
		Path:     fmt.Sprintf("fuzz/commands-%d.case", seed),
		Comments: []string{fmt.Sprintf("Found by slotdiff fuzz commands, episode seed %d: %s.", seed, p)},
		Header:   scenario.Header{ProbeAtEnd: true, Deadline: largeDeadline},
		Sections: []scenario.Section{{Steps: b.steps}},
	}, b.tokens
}

func parseWords(text string) []scenario.Word {
	words, _, err := scenario.ParseWords(text)
	if err != nil {
		panic("fuzz/commands: " + err.Error()) // our own text
	}
	return words
}

// step adds a step as a case file has it.
func (b *largeBuilder) step(actor, text string) {
	b.steps = append(b.steps, scenario.Step{Actor: actor, Words: parseWords(text)})
}

const recvReply = "recv within=60s"

// do adds a command that may take longer than the five seconds that an ordinary step waits for its reply.
func (b *largeBuilder) do(node string, argv ...string) { b.doWords(node, scenario.Words(argv...)) }

func (b *largeBuilder) doWords(node string, words []scenario.Word) {
	b.steps = append(b.steps, scenario.Step{Actor: node, Words: append(scenario.Words("send"), words...)})
	b.step(node, recvReply)
}

func (b *largeBuilder) wait(node, question string, want ...string) {
	b.steps = append(b.steps, scenario.Step{Actor: "wait", Words: scenario.Words(node, "within=60s"), Input: []string{question}, Expect: want})
}

func (b *largeBuilder) start(node string) {
	b.step("node", node+" cluster-node-timeout="+cmdgen.SettledTimeout+" repl-diskless-sync-delay=0")
}

// send adds a command that is sent directly, in a transaction or through script, at random among the ways that the target supports.
func (b *largeBuilder) send(node string, argv []string, script string) {
	way := draw(b.r, []string{sentDirectly, sentInTransaction, sentInScript})
	fitsScript := len(argv) < 8000 || script == scriptSplit
	switch {
	case way == sentInTransaction && b.has("multi"):
		b.do(node, "MULTI")
		b.do(node, argv...)
		b.do(node, "EXEC")
	case way == sentInScript && b.has("eval") && fitsScript:
		b.do(node, append([]string{"EVAL", script, "1", argv[1], argv[0]}, argv[2:]...)...)
	default:
		way = sentDirectly
		b.do(node, argv...)
	}
	b.tokens = append(b.tokens, "large:"+way)
}

func (b *largeBuilder) write() {
	if b.data.group > 0 {
		b.send("a", b.data.write, scriptSplit)
	} else {
		b.send("a", b.data.write, scriptCall)
	}
}

func (b *largeBuilder) read(node string) {
	b.do(node, "DBSIZE")
	b.send(node, draw(b.r, b.data.reads), scriptCall)
}

// join adds b to the cluster, as a master without slots.
func (b *largeBuilder) join() {
	b.start("b")
	b.step("b", "CLUSTER MEET $a.ip $a.port $a.cport")
	b.wait("b", "CLUSTER INFO | cluster_state", "cluster_state:ok")
	b.wait("a", "CLUSTER COUNT-FAILURE-REPORTS $b.id", ":0")
}

func (b *largeBuilder) replicate() {
	b.step("b", "CLUSTER REPLICATE $a.id")
	b.wait("b", "INFO replication | master_link_status", "master_link_status:up")
}

func (b *largeBuilder) readReplica() {
	b.step("a", "SET {large}done yes")
	b.step("b", "READONLY")
	b.wait("b", "GET {large}done", `"yes"`)
	b.read("b")
	b.step("a", "INFO stats | sync_full") // a replica that cannot apply a write may hide that by a second synchronization
}

func largeSlot() string { return strconv.Itoa(int(slot.Of([]byte(largeKey)))) }

// migrate moves the keys with MIGRATE.
func (b *largeBuilder) migrate() {
	b.join()
	b.write()
	b.step("b", "CLUSTER SETSLOT "+largeSlot()+" IMPORTING $a.id")
	b.step("a", "CLUSTER SETSLOT "+largeSlot()+" MIGRATING $b.id")
	keys := b.data.write[1:2]
	if b.data.write[0] == "MSET" {
		keys = numbered(largeKey, len(b.data.write)/2)
	}
	b.doWords("a", append(parseWords(`MIGRATE $b.ip $b.port "" 0 60000 KEYS`), scenario.Words(keys...)...))
	b.step("b", "CLUSTER SETSLOT "+largeSlot()+" NODE $b.id")
	b.readImported()
}

// importSlot starts an atomic slot migration. It authenticates with a secret on which the nodes first have to agree, so it may be retried.
func (b *largeBuilder) importSlot() {
	b.step("b", "CLUSTER MIGRATION IMPORT "+largeSlot()+" "+largeSlot())
}

// writeDuringImport writes while the source is held up in its snapshot, so that the write follows in the stream.
func (b *largeBuilder) writeDuringImport() {
	b.join()
	b.step("a", "SET {large}slow v")
	b.step("a", "CONFIG SET rdb-key-save-delay 2000000")
	b.do("a/writer", "MULTI")
	b.do("a/writer", b.data.write...)
	b.importSlot()
	b.wait("a", "CLUSTER MIGRATION STATUS ALL | state", "state:send-bulk-and-stream")
	b.do("a/writer", "EXEC")
	b.readImported()
}

func (b *largeBuilder) readImported() {
	b.wait("b", "EXISTS {large}none", ":0")
	b.wait("a", "DBSIZE", ":0")
	b.read("b")
}

func draw[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }
