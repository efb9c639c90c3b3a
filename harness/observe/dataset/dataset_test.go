package dataset_test

import (
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/node/embedded"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestWhatIsCompared(t *testing.T) {
	longtest.Slow(t)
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
		data, err := dataset.Read(time.Now(), conn.Pipeline, func(command ...string) bool { return command[0] != lacks })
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

// scripted reads a node that has the keys j and k in so many listings, and gives the same replies for both.
func scripted(t *testing.T, listings int, kind, expiry string) dataset.Data {
	t.Helper()
	data, err := dataset.Read(time.Now(), func(commands ...[]string) (replies []resp.Value, _ error) {
		for _, command := range commands {
			raw := map[string]string{"KEYS": "*0", "TYPE": kind, "PEXPIRETIME": expiry, "GET": "+v"}[command[0]]
			if command[0] == "KEYS" && listings > 0 {
				raw = "*2\r\n+j\r\n+k"
				listings--
			}
			reply, _, err := resp.Parse([]byte(raw + "\r\n"))
			if err != nil {
				return nil, err
			}
			replies = append(replies, reply)
		}
		return replies, nil
	}, func(command ...string) bool { return command[0] != "FUNCTION" })
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestListedKeyThatCannotBeRead(t *testing.T) {
	expiring := func(in time.Duration) dataset.Data {
		return scripted(t, 2, "+string", ":"+strconv.FormatInt(time.Now().Add(in).UnixMilli(), 10))
	}
	lasting, unreadable := scripted(t, 2, "+string", ":-1"), scripted(t, 2, "+none", ":-2")
	differs := dataset.Difference{Aspect: "the set of readable keys", Key: "j", A: "string", B: "listed, but not found"}
	skipped := dataset.Difference{Skipped: 2}
	for name, row := range map[string]struct {
		a, b dataset.Data
		want dataset.Difference
	}{
		"no expiry time":             {lasting, unreadable, differs},
		"a distant expiry time":      {expiring(time.Hour), unreadable, differs},
		"a near expiry time":         {expiring(time.Second), unreadable, skipped},
		"a replica awaits its DEL":   {dataset.Data{}, unreadable, skipped},
		"expired on both":            {unreadable, unreadable, skipped},
		"evicted after the listing":  {lasting, scripted(t, 1, "+none", ":-2"), skipped},
		"evicted after its type":     {lasting, scripted(t, 1, "+string", ":-2"), skipped},
		"the node refuses the query": {lasting, scripted(t, 2, "-CLUSTERDOWN", "-CLUSTERDOWN"), skipped},
	} {
		for range 2 {
			if d, unequal := dataset.Compare(row.a, row.b, 0); d != row.want || unequal != (row.want != skipped) {
				t.Errorf("%s: %+v, want %+v", name, d, row.want)
			}
			row.a, row.b, row.want.A, row.want.B = row.b, row.a, row.want.B, row.want.A
		}
	}
}
