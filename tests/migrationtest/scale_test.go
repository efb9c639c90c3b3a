//go:build slow

package migrationtest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var elements = flag.Int("elements", 200_000, "how many elements each value of BenchmarkScale has")

// TestScale compares replies and data for values that have outgrown their compact encodings. The fuzzers rarely build those.
func TestScale(t *testing.T) {
	t.Parallel()
	runScale(t, 3000, func(string, float64) {})
}

// BenchmarkScale prints each command's median round trip as a multiple of Redis's. A command that walks a whole value where Redis does
// not stands out by orders of magnitude.
func BenchmarkScale(b *testing.B) {
	for b.Loop() {
		worst := 0.0
		runScale(b, *elements, func(line string, ratio float64) {
			fmt.Printf("%8.1f  %s\n", ratio, line)
			worst = max(worst, ratio)
		})
		b.ReportMetric(worst, "worst-ratio")
	}
}

// runScale sends the lines of testdata/scale.txt to both servers in turn.
func runScale(t testing.TB, size int, report func(line string, ratio float64)) {
	const repetitions = 41
	text, err := os.ReadFile("testdata/scale.txt")
	if err != nil {
		t.Fatal(err)
	}
	servers := startOwners(t)
	for _, s := range servers {
		s.ask("EVAL", fillScale, "1", "{t}", strconv.Itoa(size))
	}
	r := rand.New(rand.NewPCG(1, 1))
	for line := range strings.Lines(string(text)) {
		line, varies := strings.CutPrefix(strings.TrimSpace(line), "~")
		if line == "" || line[0] == '#' {
			continue
		}
		var took [2][]time.Duration
		for i := range repetitions {
			words := strings.Fields(strings.NewReplacer("@", "{t}", "$i", strconv.Itoa(i+1), "$r", strconv.Itoa(1+r.IntN(size))).Replace(line))
			var replies [2]resp.Value
			for side, s := range servers {
				began := time.Now()
				replies[side] = s.ask(words...)
				took[side] = append(took[side], time.Since(began))
			}
			if !varies && !reflect.DeepEqual(replies[0], replies[1]) {
				t.Errorf("%s: Redis answers %v, slotnode %v", words, replies[0], replies[1])
				break
			}
		}
		report(line, float64(median(took[1]))/float64(median(took[0])))
	}
	if want, got := servers[0].text("DEBUG", "DIGEST"), servers[1].text("DEBUG", "DIGEST"); got != want {
		t.Errorf("the digest of the data is %s, in Redis %s", got, want)
	}
}

// startOwners starts Redis and slotnode, in this order. Each is a cluster of its own and serves every slot.
func startOwners(t testing.TB) (servers [2]*server) {
	for i, d := range []oracle.Driver{oracletest.Redis(t), oracletest.Bundled(t)} {
		servers[i] = start(t, d, "owner")
		servers[i].ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	}
	for _, s := range servers {
		s.until("CLUSTER INFO", "cluster_state:ok")
	}
	return servers
}

const fillScale = `
local t, call = KEYS[1], redis.call
for i = 1, tonumber(ARGV[1]) do
	local e = 'e' .. i
	call('RPUSH', t .. 'list', e)
	call('SADD', t .. 'set', e)
	call('HSET', t .. 'hash', e, i)
	call('ZADD', t .. 'zset', i, e)
	call('ZADD', t .. 'lex', 0, e)
	call('GEOADD', t .. 'geo', i % 1000 / 16, math.floor(i / 1000) % 1000 / 16, e)
	call('XADD', t .. 'stream', i .. '-1', 'f', e)
	call('APPEND', t .. 'string', e)
	call('PFADD', t .. 'hll', e)
	call('SET', t .. 'k' .. i, e)
end
call('SADD', t .. 'few', 'e1', 'e500', 'none')
call('XGROUP', 'CREATE', t .. 'stream', 'fresh', 0)
call('XGROUP', 'CREATE', t .. 'stream', 'behind', 0)
call('XREADGROUP', 'GROUP', 'behind', 'c', 'STREAMS', t .. 'stream', '>')
`
