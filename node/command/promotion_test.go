package command

import (
	"bytes"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// What a replica applies in the turn of its promotion goes to its append-only file, but must not enter the replication stream a second
// time: the other replicas would apply it twice.
func TestPromotionDoesNotRepeatTheStream(t *testing.T) {
	r := newRig(t)
	r.e.SetAOF(true)
	r.run("a CLUSTER DELSLOTSRANGE 0 8191 => +OK\na CLUSTER REPLICATE " + other + " => +OK")
	incr := resp.AppendCommandStrings(nil, "INCR", "foo")
	before := r.e.ReplOffset()
	r.apply(incr)
	r.e.Execute(r.client("a"), bytes.Fields([]byte("CLUSTER FAILOVER TAKEOVER")))
	if reply := r.take("a"); reply != "+OK\r\n" || !r.e.PromotionPending() {
		t.Fatalf("the takeover replied %q, and no promotion is pending", reply)
	}
	r.apply(incr)
	r.settle()
	logged := bytes.Count(r.e.AppendAOF(nil), incr)
	if moved := r.e.ReplOffset() - before; moved != int64(2*len(incr)) || logged != 2 {
		t.Errorf("two commands of %d bytes moved the offset by %d, and %d were logged", len(incr), moved, logged)
	}
}
