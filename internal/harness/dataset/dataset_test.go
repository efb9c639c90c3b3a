package dataset_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/harness/dataset"
	"github.com/slotdiff/slotdiff/node/embedded"
)

func TestWhatIsCompared(t *testing.T) {
	conn, err := client.Dial(t.Context(), netip.MustParseAddrPort(embedded.Start(t, 1, 0).Addrs()[0]), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	lacks := ""
	after := func(commands string) dataset.Data {
		for command := range strings.SplitSeq(commands, ";") {
			if reply, err := conn.Do(strings.Fields(command)...); err != nil || reply.IsError() {
				t.Fatalf("%s: %s, %v", command, reply.Str, err)
			}
		}
		data, err := dataset.Read(conn.Pipeline, func(command ...string) bool { return command[0] != lacks })
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	const group = "XADD k 1 a b; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >"
	for _, row := range []struct {
		before, change, aspect string
		skipped                int
	}{
		{"SET k a", "DEL k", "the set of keys", 0},
		{"RPUSH k a b", "LMOVE k k LEFT RIGHT", "the value of a list", 0},
		{"ZADD k 1 a", "ZINCRBY k 1 a", "the value of a zset", 0},
		{"SET k a PXAT 4102444800000", "PEXPIREAT k 4102444800001", "the expiry time of a string", 0},
		{"HSET k a 1", "HEXPIRE k 9000 FIELDS 1 a", "the fields' expiry times of a hash", 0},
		{group, "XACK k g 1", "the pending entries of a stream", 0},
		{group, "XGROUP CREATECONSUMER k g d", "the consumers of a stream", 0},
		{"PFADD k a", "PFADD k b", "the value of a string", 0},
		{"SET k a EX 100", "PERSIST k", "the expiry time of a string", 0},
		{"SET k a", "EXPIRE k 100", "the expiry time of a string", 0},
		{"SET k a EX 100", "EXPIRE k 9000", "the expiry time of a string", 0},
		{"HSETEX k EX 100 FIELDS 2 a 1 b 2", "HPERSIST k FIELDS 1 b", "the fields' expiry times of a hash", 0},

		{"PFADD k a", "PFCOUNT k", "", 0},
		{"SADD k a b", "SREM k a; SADD k a", "", 0},
		{group, "XCLAIM k g c 0 1 IDLE 5000 JUSTID", "", 0},
		{"SET k a EX 100", "APPEND k b", "", 1}, // a change to a key that expires soon is missed
		{"SET k a EX 100", "DEL k", "", 1},
		{"HSET k a 1 b 2; HEXPIRE k 100 FIELDS 1 a", "HDEL k a", "", 1},
	} {
		d, unequal := dataset.Compare(after("FLUSHALL;"+row.before), after(row.change), 0)
		if d.Aspect != row.aspect || unequal != (row.aspect != "") || d.Skipped != row.skipped {
			t.Errorf("%s, then %s: %+v", row.before, row.change, d)
		}
	}

	lacks = "PEXPIRETIME"
	for change, want := range map[string]bool{"PERSIST k": true, "EXPIRE k 9000": true, "PING": false} {
		if d, unequal := dataset.Compare(after("FLUSHALL; SET k a EX 100"), after(change), 0); unequal != want {
			t.Errorf("%s, with only TTL: %+v", change, d)
		}
	}
}
