//go:build slow

package migrationtest

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/rounds"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var smallKeys = flag.Int("keys", 20_000, "how many keys TestSmallKeys and BenchmarkMigration move; a million take two minutes")

// Many small keys move from one node to the other and back while clients change them, and no acknowledged write is lost.
// Redis and slotnode take both roles.
func TestSmallKeys(t *testing.T) {
	longtest.Skip(t)
	took := moveSmallKeys(t, 1)
	base := medians(took["redis to redis"])
	for _, way := range []string{"redis to redis", "ours to redis", "redis to ours", "ours to ours"} {
		m := medians(took[way])
		t.Logf("%d keys, %s: %v, %.2f of redis to redis; %v of CPU time, %.2f", *smallKeys, way,
			m.wall.Round(time.Millisecond), float64(m.wall)/float64(base.wall), m.cpu.Round(time.Millisecond), float64(m.cpu)/float64(base.cpu))
	}
}

// span is the duration of a migration, and the CPU time of both nodes, which depends less on other load.
type span struct{ wall, cpu time.Duration }

func medians(list []span) span {
	var wall, cpu []time.Duration
	for _, s := range list {
		wall, cpu = append(wall, s.wall), append(cpu, s.cpu)
	}
	return span{median(wall), median(cpu)}
}

// median is the mean of the two middle values, because a single round has two migrations, there and back.
func median(list []time.Duration) time.Duration {
	slices.Sort(list)
	return (list[(len(list)-1)/2] + list[len(list)/2]) / 2
}

// cpu is how long a server has used the processors, with its children.
func (s *server) cpu() (sum time.Duration) {
	s.t.Helper()
	for line := range strings.Lines(s.text("INFO", "cpu")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if strings.HasPrefix(name, "used_cpu_") && !strings.HasSuffix(name, "_main_thread") {
			seconds, err := strconv.ParseFloat(value, 64)
			if err != nil {
				s.t.Fatal(err)
			}
			sum += time.Duration(seconds * float64(time.Second))
		}
	}
	return sum
}

// moveSmallKeys moves keys there and back so many times, and returns how long that took, by "source to destination". All pairs take turns.
func moveSmallKeys(t testing.TB, n int) map[string][]span {
	ours, redis := oracletest.Bundled(t), oracletest.Redis(t)
	var pairs []*smallPair
	for _, drivers := range [][2]oracle.Driver{{redis, redis}, {ours, redis}, {ours, ours}} {
		p := &smallPair{}
		for i, d := range drivers {
			p.name[i] = map[oracle.Driver]string{ours: "ours", redis: "redis"}[d]
			p.nodes[i] = start(t, d, fmt.Sprintf("%s-%d%d", p.name[i], len(pairs), i))
		}
		pair(t, p.nodes[0], p.nodes[1])
		for _, tag := range tags[:smallSlots] {
			p.nodes[0].ask("DEBUG", "POPULATE", fmt.Sprint(*smallKeys/smallSlots), tag)
		}
		for i := range p.writers {
			p.writers[i] = &changer{number: i, rand: rand.New(rand.NewPCG(1, uint64(i))), to: newRouter(p.nodes[0]), want: map[string]string{}}
		}
		pairs = append(pairs, p)
	}
	var trips []rounds.Pair[span] // there and back
	for _, p := range pairs {
		trips = append(trips, rounds.Pair[span]{Ordered: true, Measure: func(int, int) (span, error) { return p.move(t, p.way(0)), nil }})
	}
	spans, err := rounds.Run(t.Context(), n, trips...)
	if err != nil {
		t.Fatal(err)
	}
	took := map[string][]span{}
	for i, p := range pairs {
		for _, trip := range spans[i] {
			for from, s := range trip {
				took[p.way(from)] = append(took[p.way(from)], s)
			}
		}
	}
	return took
}

// smallSlots is how many slots have keys, from 0 up.
const smallSlots = 20

// smallPair is two nodes, of which the first has the keys, and the clients that change them.
type smallPair struct {
	name    [2]string
	nodes   [2]*server
	writers [4]*changer
}

// way names the migration from one of the nodes to the other.
func (p *smallPair) way(from int) string { return p.name[from] + " to " + p.name[1-from] }

// move moves the keys to the other node, compares all and returns how long the migration took.
func (p *smallPair) move(t testing.TB, way string) span {
	var stop atomic.Bool
	var wg sync.WaitGroup
	writes := 0
	for _, w := range p.writers {
		writes -= w.done
		wg.Go(func() {
			if err := w.run(&stop); err != nil {
				t.Errorf("%s, writer %d: %v", way, w.number, err)
			}
		})
	}
	began, cpu := time.Now(), p.nodes[0].cpu()+p.nodes[1].cpu()
	move(t, p.nodes[0], p.nodes[1])
	took := span{time.Since(began), p.nodes[0].cpu() + p.nodes[1].cpu() - cpu}
	stop.Store(true)
	wg.Wait()
	pause := p.nodes[0].ask("CLUSTER", "MIGRATION", "STATUS", "ALL").Elems[0].Elems[23].Int
	for _, w := range p.writers {
		writes += w.done
	}
	t.Logf("%s: %v, %v of CPU time, %.0f writes a second, which waited %d ms for the hand-off", way, took.wall.Round(time.Millisecond), took.cpu.Round(time.Millisecond),
		float64(writes)/time.Since(began).Seconds(), pause)
	if writes == 0 {
		t.Errorf("%s: nothing was written", way)
	}
	p.nodes[0], p.nodes[1], p.name[0], p.name[1] = p.nodes[1], p.nodes[0], p.name[1], p.name[0]
	p.compare(t, way)
	return took
}

// compare compares every key with what it was at first and what the clients made of it.
func (p *smallPair) compare(t testing.TB, way string) {
	t.Helper()
	want := map[string]string{}
	for _, w := range p.writers {
		maps.Copy(want, w.want)
	}
	const atOnce = 1000
	wrong, there := 0, 0
	for _, tag := range tags[:smallSlots] {
		for from := 0; from < *smallKeys/smallSlots; from += atOnce {
			words := []string{"MGET"}
			for i := from; i < min(from+atOnce, *smallKeys/smallSlots); i++ {
				words = append(words, fmt.Sprint(tag, ":", i))
			}
			for i, got := range p.nodes[0].ask(words...).Elems {
				key := words[i+1]
				value, changed := want[key]
				if !changed {
					value = firstValue(key)
				}
				if value != "" {
					there++
				}
				if string(got.Str) != value {
					if wrong++; wrong <= 10 {
						t.Errorf("%s: %s is %q, want %q", way, key, got.Str, value)
					}
				}
			}
		}
	}
	if wrong > 0 {
		t.Errorf("%s: %d keys are wrong", way, wrong)
	}
	for i, count := range []int{there, 0} {
		if n := p.nodes[i].ask("DBSIZE").Int; n != int64(count) {
			t.Errorf("%s: %s has %d keys, want %d", way, p.nodes[i].Name(), n, count)
		}
	}
}

// firstValue is what DEBUG POPULATE gives a key.
func firstValue(key string) string {
	_, number, _ := strings.Cut(key, ":")
	return "value:" + number
}

// changer is a client that changes keys of its own at its part of writeRate, and knows what they must be.
type changer struct {
	number int
	rand   *rand.Rand
	to     *router
	want   map[string]string // the keys that it has changed; "" for one that it has deleted
	done   int
}

// run writes until it is stopped and every write is answered.
func (w *changer) run(stop *atomic.Bool) error {
	defer w.to.close()
	const least, most = 12, 1000 // writes per batch; more when the server was slow
	turns := time.Tick(least * 4 * time.Second / writeRate)
	for began, sent := time.Now(), 0; !stop.Load(); {
		<-turns
		left := make([][]string, min(int(time.Since(began)*writeRate/4/time.Second)-sent, most))
		sent += len(left)
		for i := range left {
			left[i] = w.change()
		}
		if err := w.to.send(left, w.changed); err != nil {
			return err
		}
	}
	return nil
}

// change chooses a write.
func (w *changer) change() []string {
	i := w.rand.IntN(*smallKeys/smallSlots/4)*4 + w.number
	key := fmt.Sprint(tags[w.rand.IntN(smallSlots)], ":", i)
	if w.rand.IntN(10) == 0 {
		return []string{"DEL", key}
	}
	return []string{"APPEND", key, fmt.Sprint(",", w.rand.IntN(1000))}
}

// changed notes a write that was done, and compares the reply: the new length, or how many keys are gone.
func (w *changer) changed(words []string, reply resp.Value) error {
	key := words[1]
	value, known := w.want[key]
	if !known {
		value = firstValue(key)
	}
	want := int64(b2i(value != ""))
	if words[0] == "DEL" {
		w.want[key] = ""
	} else {
		w.want[key] = value + words[2]
		want = int64(len(w.want[key]))
	}
	w.done++
	if reply.Int != want {
		return fmt.Errorf("%q: the reply is %d, want %d", words, reply.Int, want)
	}
	return nil
}
