//go:build slow

package migrationtest

import (
	"bytes"
	"flag"
	"strconv"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const defaultLarge = 16

var large = flag.Int("large", defaultLarge, "size of the value of TestLargeValue in MB; 512 is the most that a server takes, and needs 8 GB of memory")

// A large value reaches a replica in the stream, and another one in a snapshot.
func TestLargeValue(t *testing.T) {
	size := *large << 20
	if *large > defaultLarge { // the test then runs alone
		before := waitLimit
		t.Cleanup(func() { waitLimit = before })
		waitLimit += time.Duration(*large) * time.Second
	} else {
		t.Parallel()
	}
	value := bytes.Repeat([]byte("0123456789abcdef"), size/16)
	for _, test := range []struct {
		name            string
		master, replica func(testing.TB) oracle.Driver
	}{
		{"OursToOurs", oracletest.Bundled, oracletest.Bundled},
		{"RedisToOurs", oracletest.Redis, oracletest.Bundled},
		{"OursToRedis", oracletest.Bundled, oracletest.Redis},
	} {
		t.Run(test.name, func(t *testing.T) {
			set := [][2]string{{"repl-diskless-sync-delay", "0"}, {"cluster-node-timeout", "600000"}, // nobody is suspected who copies for long
				{"client-output-buffer-limit", "replica 0 0 0"}} // by default no stream has more than 256 MB
			a, b, c := start(t, test.master(t), "master", set...), start(t, test.replica(t), "stream", set...), start(t, test.replica(t), "snapshot", set...)
			a.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
			join(t, a, b, c)
			b.ask("CLUSTER", "REPLICATE", a.id)
			b.until("INFO replication", "master_link_status:up")
			if err := a.c.Write(resp.AppendCommand(nil, []byte("SET"), []byte("k"), value)); err != nil {
				t.Fatal(err)
			}
			if v, err := a.c.Read(waitLimit); err != nil || v.IsError() {
				t.Fatal(v, err)
			}
			c.ask("CLUSTER", "REPLICATE", a.id)
			for _, s := range []*server{b, c} {
				s.ask("READONLY")
				s.until("STRLEN k", strconv.Itoa(size))
				if got := s.ask("GET", "k").Str; !bytes.Equal(got, value) {
					t.Errorf("%s has another value", s.Name())
				}
			}
		})
	}
}
