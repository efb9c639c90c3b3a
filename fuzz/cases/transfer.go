package cases

import (
	_ "embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

//go:embed writes.txt
var writesText string

// transfer is a history in which data of every type is written, replicated and migrated. All its keys are in one slot.
type transfer struct {
	*rand.Rand
	steps  []scenario.Step
	writes []string
	count  int // the number of writes so far
	// master and replica are the nodes of the first shard. The slot belongs to owner, which is master or b.
	master, replica, owner string
	failovers              int
}

const (
	transferTag    = "{t}"
	keyTypes       = "slhezx"
	transferRounds = 10
)

// streamWrites is the number of writes in a streamHistory, and roundWrites the number in each round of a transferHistory. They are large
// because starting Redis costs as much as hundreds of writes.
const (
	streamWrites = 1000
	roundWrites  = 60
)

func newTransfer(r *rand.Rand) *transfer {
	writes := slices.DeleteFunc(strings.Split(writesText, "\n"), func(line string) bool { return line == "" || line[0] == '#' })
	return &transfer{Rand: r, writes: writes, master: "a", replica: "c", owner: "a"}
}

func (t *transfer) add(steps ...scenario.Step) { t.steps = append(t.steps, steps...) }

var placeholder = lazyre.New(`@[a-z]`)

// fill returns a line of writes.txt as a command, with counter in the place of @i.
func (t *transfer) fill(line, counter string) string {
	t.count++
	return placeholder.ReplaceAllStringFunc(strings.TrimPrefix(line, "+ "), func(p string) string {
		kind := p[1]
		switch kind {
		case 'i':
			return counter
		case 'n':
			return strconv.Itoa(t.count)
		case 't':
			return fmt.Sprintf("900%d%04d50000", t.IntN(10), t.count) // no two are equal, even without the last five digits
		case 'f': // a three-digit exponent matches the trigger of sort-stale-errno, so the history would be held back
			return oneOf(t.Rand, "1", "-inf", "1e99", "0.30000000000000004", "1.0000000000000002")
		case 'v':
			return oneOf(t.Rand, "v", `""`, "-1", "007", "9223372036854775807", `"\x00\r\n"`, strings.Repeat("long", 20))
		case 'k':
			kind = keyTypes[t.IntN(len(keyTypes))]
		}
		return fmt.Sprintf("%s%c%d", transferTag, kind, t.IntN(2))
	})
}

func (t *transfer) command() string {
	return t.fill(oneOf(t.Rand, t.writes...), strconv.Itoa(1+t.IntN(3)))
}

// write adds a command, a transaction or a script. The script passes one of targets, such as "AOF", to redis.set_repl.
func (t *transfer) write(targets ...string) {
	switch command := t.command(); t.IntN(4) {
	case 0:
		t.add(caserun.Pipeline(t.owner, "MULTI", command, t.command(), t.command(), "EXEC")...)
	case 1:
		t.add(caserun.Step(`%s EVAL "redis.set_repl(redis.REPL_%s) return redis.pcall(unpack(ARGV))" 1 %s %s`,
			t.owner, oneOf(t.Rand, targets...), transferTag, command))
	default:
		t.add(caserun.Step("%s %s", t.owner, command))
	}
}

// grow makes a value about as large as one of the sizes at which servers change an encoding or split a command.
func (t *transfer) grow() {
	lines := slices.DeleteFunc(slices.Clone(t.writes), func(line string) bool { return line[0] != '+' })
	size := oneOf(t.Rand, 64, 128, 512, 600) + t.IntN(3) - 1
	t.add(caserun.Step("%s EVAL %q 1 %s %d %s", t.owner, repeatScript, transferTag, size, t.fill(oneOf(t.Rand, lines...), "@i")))
}

// streamHistory compares a node's replication stream. A dump.rdb fixes the replication id and offset, so that a client can PSYNC from there.
func streamHistory(r *rand.Rand) []scenario.Step {
	t, id := newTransfer(r), strings.Repeat("9", 40)
	node := caserun.Step("node a save= repl-ping-replica-period=3600 repl-timeout=7200")
	node.Input = []string{
		id + " 127.0.0.1:0@0 myself,master - 0 0 1 connected 0-16383", "vars currentEpoch 1 lastVoteEpoch 0", "file dump.rdb quoted",
		`"REDIS0009\xfa\x0erepl-stream-db\x010\xfa\x07repl-id(` + id + `\xfa\x0brepl-offset\x041000\xff\x00\x00\x00\x00\x00\x00\x00\x00"`,
	}
	t.add(node, caserun.AwaitLong("a", "CLUSTER INFO | cluster_state", caserun.StateOK), caserun.Step("a/stream PSYNC %s 1001", id))
	for range streamWrites {
		t.write("ALL", "NONE", "AOF", "REPLICA")
	}
	t.add(caserun.Idle("a", tickTime.String()), caserun.Step("a CLIENT KILL TYPE replica"), caserun.Step("a/stream recv count=%d within=%s", 10*streamWrites, caserun.MaxWait))
	return t.steps
}

// transferHistory moves the data among three nodes, and reads all of it after each move.
func transferHistory(r *rand.Rand, lacks feature.Set) []scenario.Step {
	t := newTransfer(r)
	t.form()
	events := append([]func(){t.interrupt, t.interrupt}, t.transfers(lacks)...)
	for range transferRounds {
		for range roundWrites {
			t.write("ALL")
		}
		t.writeSome()
		oneOf(r, events...)()
		t.readBack()
	}
	return t.steps
}

// transfers returns the ways to give the slot to another node.
func (t *transfer) transfers(lacks feature.Set) []func() {
	if lacks.Has(feature.AtomicMigration) {
		return []func(){t.failOver, t.handOver}
	}
	return []func(){t.failOver, t.handOver, t.migrate, t.migrate}
}

var transferSlot = slot.Of([]byte(transferTag))

func (t *transfer) form() {
	// Handshakes that cross can close a link, and Valkey waits a tenth of the node timeout before it dials again.
	directives := "cluster-node-timeout=30000 repl-diskless-sync-delay=0 repl-diskless-sync=" + oneOf(t.Rand, "yes", "no") +
		" repl-diskless-load=" + oneOf(t.Rand, "disabled", "swapdb") + " repl-backlog-size=" + oneOf(t.Rand, "16kb", "1mb")
	for i, node := range []string{"a", "b", "c"} {
		t.add(caserun.Step("node %s %s", node, directives), caserun.Step("%s CLUSTER SET-CONFIG-EPOCH %d", node, i+1))
	}
	t.add(caserun.Step("a CLUSTER ADDSLOTSRANGE 1 16383"), caserun.Step("b CLUSTER ADDSLOTS 0"))
	for _, pair := range []string{"ab", "bc", "ca"} {
		t.add(caserun.Step("%c CLUSTER MEET $%c.ip $%[2]c.port $%[2]c.cport", pair[0], pair[1]))
	}
	for _, node := range []string{"a", "b", "c"} {
		t.add(caserun.AwaitLong(node, "CLUSTER INFO | cluster_state", caserun.StateOK), caserun.AwaitLong(node, "CLUSTER COUNT-FAILURE-REPORTS $c.id", ":0"))
	}
	t.add(caserun.Step("c CLUSTER REPLICATE $a.id"), caserun.AwaitLong("c", "INFO replication | master_link_status", "master_link_status:up"))
}

func (t *transfer) writeSome() {
	t.grow()
	for range 8 {
		t.write("ALL")
	}
}

// interrupt writes while the replica is paused or disconnected.
func (t *transfer) interrupt() {
	around := oneOf(t.Rand, [2]string{"%s CLIENT PAUSE 60000 WRITE", "%s CLIENT UNPAUSE"}, [2]string{"%s CLIENT KILL TYPE master", "%s ECHO done"})
	t.add(caserun.Step(around[0], t.replica))
	t.writeSome()
	t.add(caserun.Step(around[1], t.replica))
}

// failOver swaps the roles in the first shard. A third election would have to wait for the node timeout.
func (t *transfer) failOver() {
	if t.failovers++; t.failovers > 2 {
		return
	}
	t.add(caserun.Step("%s CLUSTER FAILOVER", t.replica), caserun.AwaitLong(t.master, "INFO replication | master_link_status", "master_link_status:up"))
	if t.master, t.replica = t.replica, t.master; t.owner != "b" {
		t.movedTo(t.master)
	}
}

// destination returns the master that does not have the slot.
func (t *transfer) destination() string {
	if t.owner == "b" {
		return t.master
	}
	return "b"
}

func (t *transfer) handOver() {
	t.add(caserun.Step("%s handover %s slot=%d", t.owner, t.destination(), transferSlot))
	t.movedTo(t.destination())
}

func (t *transfer) migrate() {
	t.add(caserun.Step("%s CLUSTER MIGRATION IMPORT %d %[2]d", t.destination(), transferSlot), caserun.AwaitLong(t.owner, "DBSIZE", ":0"))
	t.movedTo(t.destination())
}

// movedTo waits until every other node redirects to the new owner.
func (t *transfer) movedTo(owner string) {
	t.owner = owner
	for _, node := range []string{"a", "b", "c"} {
		if node != owner {
			t.add(caserun.AwaitLong(node, "EXISTS "+transferTag, fmt.Sprintf("-MOVED %d $%s.addr", transferSlot, owner)))
		}
	}
}

// describe returns a command that reads the type, expiry time and content of each key. The keys must be in one slot.
func describe(keys []string) string {
	return fmt.Sprintf("EVAL_RO %q %d %s", describeScript, len(keys), strings.Join(keys, " "))
}

func (t *transfer) readBack() {
	var keys []string
	for _, kind := range keyTypes {
		keys = append(keys, fmt.Sprintf("%s%c0", transferTag, kind), fmt.Sprintf("%s%c1", transferTag, kind))
	}
	read := describe(keys)
	t.add(caserun.Step("%s %s", t.owner, read), caserun.AwaitLong(t.replica, "INFO replication | master_link_status", "master_link_status:up"))
	if t.owner == "b" {
		t.add(caserun.AwaitLong(t.replica, "DBSIZE", ":0"))
		return
	}
	reader := t.replica + "/read"
	t.add(caserun.Step("%s SET %smark w%d", t.owner, transferTag, t.count), caserun.Step("%s READONLY", reader),
		caserun.AwaitLong(reader, "GET "+transferTag+"mark", fmt.Sprintf(`"w%d"`, t.count)), caserun.Step("%s %s", reader, read))
}
