//go:build slow

package swarmtest

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Redis lists fewer links right after the step that the event cut-bus draws.
func TestCutBusCutsALink(t *testing.T) {
	t.Parallel()
	s := vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0]
	var cuts atomic.Int64
	s = behindProxy(t, s, fault{"DEBUG", func(s *session, args []string) [][]string {
		if args[1] == "CLUSTERLINK" {
			links := []string{"CLUSTER", "LINKS"}
			got := s.directly([]string{"MULTI"}, links, args, links, []string{"EXEC"})[4].Elems
			cuts.Add(int64(len(got[0].Elems) - len(got[2].Elems)))
		}
		return [][]string{ping}
	}})
	menu := draw.NewMenu(draw.Offer{Target: s, Shapes: trace.Shapes[:2]})
	for seed := range uint64(1000) {
		if tr, plan := menu.Trace(seed); slices.ContainsFunc(plan.Events, func(v *reach.Event) bool { return v.Name == "cut-bus" }) {
			tr = tr.Without(func(s trace.Step) bool { return !s.Is("DEBUG", "CLUSTERLINK") })
			if res, err := poolOf(t, s, nil).Run(t.Context(), tr, drive.Options{}); err != nil || res.Violations != nil || cuts.Load() == 0 {
				t.Errorf("%d links were cut; %v, %v\n%s", cuts.Load(), res.Violations, err, tr.Text())
			}
			return
		}
	}
	t.Error("no trace has the event")
}

// Only a server that is described for a campaign without a reference gets damaged payloads, and it must survive them.
func TestDamagedPayloads(t *testing.T) {
	t.Parallel()
	token, node := reach.EventToken("damaged-payload"), oracletest.Bundled(t)
	menuOf := func(s *drive.Server) *draw.Menu { return draw.NewMenu(draw.Offer{Target: s, Shapes: trace.Shapes[:1]}) }
	if slices.Contains(menuOf(vocabulary.ForSwarm(t.Context(), node)[0]).Tokens(), token) {
		t.Error("every campaign has the event")
	}
	s := vocabulary.ForSwarmAlone(t.Context(), node)[0]
	seeds := &seedsByEvent{menu: menuOf(s), found: map[string][]uint64{}}
	seed, ok := seeds.get(token, 0)
	if !ok {
		t.Fatal("no trace has the event")
	}
	tr, plan := seeds.menu.Trace(seed)
	conn := tr.Steps[plan.Events[0].First].Conn
	tr = tr.Without(func(step trace.Step) bool { return step.Conn != conn })
	res, err := poolOf(t, s, nil).Run(t.Context(), tr, drive.Options{})
	if err != nil || res.Violations != nil || !slices.Contains(reach.NewLedger(nil).Add(reach.Read(plan, res, s.Catalog)), token) {
		t.Errorf("the node does not refuse them: %v, %v\n%s", res.Violations, err, tr.Text())
	}
	faulty := behindProxy(t, s, besides("RESTORE", func(s *session) { s.directly([]string{"SHUTDOWN", "NOSAVE"}) }))
	if res, err = poolOf(t, faulty, nil).Run(t.Context(), tr, drive.Options{}); err != nil || res.Violations == nil || res.Violations[0].Check != record.Crash {
		t.Errorf("want the crash of a node that does not survive them: %v, %v", res.Violations, err)
	}
}

// Each event gets the traces that begin with it. Their commands and directives may rightly keep it from its effect, so it has several.
func TestEveryEventShowsItsEffect(t *testing.T) {
	t.Run("real", func(t *testing.T) { testEvents(t, draw.OnlyReal) })
	t.Run("virtual", func(t *testing.T) { testEvents(t, draw.OnlyVirtual) })
}

func testEvents(t *testing.T, clocks draw.Clocks) {
	const attempts, atOnce = 12, 6
	for name, series := range references {
		t.Run(name, func(t *testing.T) {
			rotateUnlessRedis(t, name)
			p := virtualPool(t, oracletest.Server(t, name, series))
			s := p.Server
			menu := draw.NewMenu(draw.Offer{Target: s, Shapes: trace.Shapes, Starts: [][][2]string{{{"appendonly", "yes"}}}, Clocks: clocks})
			if menu.LeftOut != nil {
				t.Fatal(menu.LeftOut)
			}
			events := slices.DeleteFunc(menu.Tokens(), func(token string) bool { return !strings.HasPrefix(token, "event:") })
			seeds := &seedsByEvent{menu: menu, found: map[string][]uint64{}}
			parallel.Repeat(t.Context(), len(events), atOnce, func(i int) bool {
				var tried []uint64
				for n := range attempts {
					seed, ok := seeds.get(events[i], n)
					if !ok {
						break
					}
					tried = append(tried, seed)
					tr, plan := menu.Trace(seed)
					res, err := p.Run(t.Context(), tr.Without(func(s trace.Step) bool { return s.Verb == trace.Check }), drive.Options{})
					if err == nil && slices.Contains(reach.NewLedger(nil).Add(reach.Read(plan, res, s.Catalog)), events[i]) {
						return true
					}
				}
				t.Errorf("%s has no effect with the seeds %v", events[i], tried)
				return false
			})
		})
	}
}

// seedsByEvent finds the seeds whose traces begin with an event. It draws no more traces than it must.
type seedsByEvent struct {
	menu  *draw.Menu
	mu    sync.Mutex
	next  uint64
	found map[string][]uint64
}

// get returns seed number n of an event's token, counted from 0. ok is false if the event is too rare to have it.
func (s *seedsByEvent) get(event string, n int) (seed uint64, ok bool) {
	const mostDraws = 2000
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; len(s.found[event]) <= n; s.next++ {
		if s.next == mostDraws {
			return 0, false
		}
		if _, plan := s.menu.Trace(s.next); plan.Events != nil {
			token := reach.EventToken(plan.Events[0].Name)
			s.found[token] = append(s.found[token], s.next)
		}
	}
	return s.found[event][n], true
}

func TestUsedStateHasEveryEncoding(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	tr := parse(t, lone+"master/c do PING\n")
	send := func(args ...string) {
		tr.Steps = append(tr.Steps, trace.Step{Node: trace.Master, Conn: "c", Verb: trace.Queue, Args: args, Mark: 1})
	}
	for _, part := range used.Parts() {
		for _, command := range part.Commands {
			send(command...)
		}
		for _, key := range part.Keys {
			send("TYPE", key)
			send("OBJECT", "ENCODING", key)
			if part.Name == "hyperloglog" {
				send("PFDEBUG", "ENCODING", key)
			}
		}
	}
	res, err := poolOf(t, vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0], nil).Run(t.Context(), tr, drive.Options{})
	if err != nil || res.Violations != nil {
		t.Fatal(res.Violations, err)
	}
	var said []string
	for _, a := range res.Clients[0].Answers[1:] {
		if a.IsError() {
			t.Errorf("%.40q: %s", tr.Steps[a.Step-1].Args, a.Reply)
		}
		lines := strings.Fields(string(a.Reply))
		said = append(said, lines[len(lines)-1])
	}
	for _, want := range []string{
		"+string int", "+string embstr", "+string raw", "+sparse", "+dense", "+list listpack", "+list quicklist", "+set intset", "+set listpack",
		"+set hashtable", "+zset listpack", "+zset skiplist", "+hash listpack", "+hash listpackex", "+hash hashtable", "+stream stream", "+vectorset",
	} {
		if !strings.Contains(strings.Join(said, " "), want+" ") {
			t.Errorf("no key is %s", want)
		}
	}
}
