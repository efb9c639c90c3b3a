//go:build slow

package migrationtest

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var damages = flag.Int("damages", 4, "from how many damaged files of each kind TestDamagedFiles starts Redis and slotnode")

// A node that finds a file cut anywhere, or with one byte changed, has the same keys and slots afterwards as Redis, or refuses to start and
// names the file. It may be stricter than Redis, which loads some damaged files and crashes on others.
func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	redis, ours := oracletest.Redis(t), oracletest.Bundled(t)
	for _, kind := range damageable(t) {
		t.Run(kind.name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, uint64(len(kind.name))))
			for i := range *damages + 1 {
				files, what := maps.Clone(kind.files), "intact"
				if i > 0 {
					files[kind.file], what = damage(r, files[kind.file])
				}
				var want, got outcome
				var wg sync.WaitGroup
				wg.Go(func() { want = startFrom(t, redis, files, kind.set) })
				wg.Go(func() { got = startFrom(t, ours, files, kind.set) })
				wg.Wait()
				switch {
				case got.status == "exit status 1" && i > 0:
					if !strings.Contains(got.log, kind.file) {
						t.Errorf("%s: the log does not name %s:\n%s", what, kind.file, got.log)
					}
				case got.status != "" || want.status != "" || got.data != want.data:
					t.Errorf("%s:\ngot  %+v\nwant %+v", what, got, want)
				}
			}
		})
	}
}

type damaged struct {
	name  string
	file  string // the file to damage
	files map[string][]byte
	set   [][2]string
}

func damageable(t *testing.T) []damaged {
	dump, err := os.ReadFile("../../node/rdb/testdata/dump.rdb")
	if err != nil {
		t.Fatal(err)
	}
	log := resp.AppendCommandStrings(nil, "SELECT", "0")
	for i, words := range [][]string{
		{"SET", "a", "value"},
		{"MULTI"},
		{"RPUSH", "b", "1", "x"},
		{"HSET", "c", "f", "v"},
		{"EXEC"},
		{"ZADD", "d", "1.5", "m"},
		{"SET", "e", "5", "PXAT", "9999999999999"},
		{"XADD", "f", "1-1", "a", "b"},
		{"APPEND", "a", strings.Repeat("long", 30)},
		{"DEL", "b"},
		{"SADD", "g", "1", "2", "3"},
	} {
		if i%4 == 0 {
			log = append(log, "#TS:1795457713\r\n"...)
		}
		log = resp.AppendCommandStrings(log, words...)
	}
	// The node has no peers, so it never dials a damaged address.
	nodes := []byte(strings.Repeat("a", 40) + " 127.0.0.1:7000@17000,host,tls-port=0,nodename=n,shard-id=" + strings.Repeat("1", 40) +
		" myself,master - 0 0 1 connected 0-9 10 11-16383\nvars currentEpoch 2 lastVoteEpoch 1\n")
	const base, incr, manifest = "appendonly.aof.1.base.rdb", "appendonly.aof.1.incr.aof", "appendonly.aof.manifest"
	rdb := map[string][]byte{"nodes.conf": nodes, "dump.rdb": dump}
	aof := map[string][]byte{
		"nodes.conf": nodes, base: dump, incr: log,
		manifest: []byte("file " + base + " seq 1 type b\nfile " + incr + " seq 1 type i startoffset 0\n"),
	}
	logged := [][2]string{{"appendonly", "yes"}, {"appenddirname", "."}} // where the files of a node's start are
	return []damaged{
		{"RDB", "dump.rdb", rdb, nil},
		{"NodesConf", "nodes.conf", rdb, nil},
		{"Base", base, aof, logged},
		{"Increment", incr, aof, logged},
		{"WholeIncrement", incr, aof, append(slices.Clip(logged), [2]string{"aof-load-truncated", "no"})},
		{"Manifest", manifest, aof, logged},
	}
}

// damage cuts a file or changes one byte, and says what it did.
func damage(r *rand.Rand, intact []byte) (bad []byte, what string) {
	at := r.IntN(len(intact))
	if r.IntN(2) == 0 {
		return intact[:at], fmt.Sprintf("cut at %d", at)
	}
	bad = slices.Clone(intact)
	bad[at] ^= byte(1 + r.IntN(255))
	return bad, fmt.Sprintf("%q for %q at %d", bad[at], intact[at], at)
}

// outcome is what became of a start.
type outcome struct {
	status string // how the server exited; empty if it is running
	log    string // if it ended
	data   string // a description of its keys and slots
}

func startFrom(t *testing.T, d oracle.Driver, files map[string][]byte, set [][2]string) (o outcome) {
	n, err := d.Start(t.Context(), oracle.NodeSpec{Name: "a", Files: files, Directives: set})
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok {
		return outcome{status: exit.Status, log: exit.Log}
	}
	if err != nil {
		return outcome{status: err.Error()}
	}
	defer func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	}()
	c, err := dial(n.Addr())
	if err != nil {
		return outcome{status: err.Error()}
	}
	defer c.Close()
	for _, words := range [][]string{{"DBSIZE"}, {"DEBUG", "DIGEST"}, {"CLUSTER", "NODES"}} {
		v, err := c.Do(words...)
		if err != nil { // Redis crashes when it reads some damaged values
			return outcome{status: err.Error(), log: n.Log()}
		}
		o.data += resp.Text(v) + "\n"
	}
	o.data = strings.ReplaceAll(o.data, fmt.Sprintf(":%d@%d", n.Addr().Port(), n.BusAddr().Port()), "")
	return o
}
