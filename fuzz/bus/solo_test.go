package bus

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// minimal is a driver of servers that have only PING and a bus port. They close a link for every malformed packet, and crash on one
// that breaks the rule fatal.
type minimal struct {
	oracle.Driver
	fatal bus.Rule
	// late puts the crash off until the link ends, so that PING is still answered, as by a server with a busy thread.
	late bool
	// alone, if set, names the crash if the fatal packet is the first that the server gets.
	alone string
}

func (minimal) Identity() oracle.Identity { return oracle.Identity{Product: "minimal"} }
func (minimal) Capabilities() oracle.Capabilities {
	return oracle.CapFresh | oracle.CapMany | oracle.CapConf
}

type minimalNode struct {
	oracle.Node
	clients, links net.Listener
	life           context.Context
	end            context.CancelCauseFunc
	wg             sync.WaitGroup
	packets        atomic.Int32
}

func (d minimal) Start(context.Context, oracle.NodeSpec) (_ oracle.Node, err error) {
	n := &minimalNode{}
	n.life, n.end = context.WithCancelCause(context.Background())
	if n.clients, err = n.serve(n.answerPing); err != nil {
		return nil, err
	}
	n.links, err = n.serve(func(c net.Conn) {
		for r := bufio.NewReader(c); ; {
			prefix, _ := r.Peek(bus.PrefixLen)
			size, err := bus.FrameLen(prefix)
			frame := make([]byte, min(size, 1<<20))
			if _, short := io.ReadFull(r, frame); err != nil || short != nil || size == 0 {
				return
			}
			exit := &oracle.ExitError{Status: "signal: aborted", Crashed: true}
			if n.packets.Add(1) == 1 {
				exit.Cause = d.alone
			}
			if v := bus.Check(frame); v.Rule == d.fatal {
				if d.late {
					_, _ = io.Copy(io.Discard, r)
				}
				n.end(exit)
			} else if v.Action != bus.Accept {
				return
			}
		}
	})
	return n, err
}

func (*minimalNode) AllowExit(bool) {}

func (n *minimalNode) answerPing(c net.Conn) {
	for r := resp.NewReader(c, resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil || n.life.Err() != nil { // its connections are closed a moment after its end
			return
		}
		reply := "-ERR unknown command\r\n"
		if string(v.Elems[0].Str) == "PING" {
			reply = "+PONG\r\n"
		}
		_, _ = io.WriteString(c, reply)
	}
}

func (n *minimalNode) serve(handle func(net.Conn)) (net.Listener, error) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	context.AfterFunc(n.life, func() { l.Close() })
	n.wg.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			context.AfterFunc(n.life, func() { c.Close() })
			n.wg.Go(func() { handle(c); c.Close() })
		}
	})
	return l, nil
}

func (n *minimalNode) Addr() netip.AddrPort { return n.clients.Addr().(*net.TCPAddr).AddrPort() }

func (n *minimalNode) BusAddr() netip.AddrPort         { return n.links.Addr().(*net.TCPAddr).AddrPort() }
func (n *minimalNode) Done() <-chan struct{}           { return n.life.Done() }
func (n *minimalNode) Log() string                     { return "" }
func (n *minimalNode) ReadFile(string) ([]byte, error) { return nil, errors.ErrUnsupported }
func (n *minimalNode) Kill() error                     { n.end(nil); return nil }
func (n *minimalNode) Stop() error                     { n.end(nil); n.wg.Wait(); return nil }

func (n *minimalNode) Err() error {
	if exit, ok := errors.AsType[*oracle.ExitError](context.Cause(n.life)); ok {
		return exit
	}
	return nil
}

func TestServerWithOnlyPingIsFuzzed(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := minimal{fatal: bus.RuleModuleLengthWraps} // no known bug of Redis breaks it
	server, err := feature.Probe(t.Context(), d, nil)
	if err != nil {
		t.Fatal(err)
	}
	env := campaign.Env{Target: d, Server: *server}
	e := openEngine(t, env, 16)
	for _, ln := range e.solos {
		ln.silent = true // or each would wait to be dialed once
	}
	_, found, err := e.Episode(t.Context(), 1)
	found = slices.DeleteFunc(found, func(c triage.Candidate) bool { return c.Again })
	if err != nil || len(found) == 0 {
		t.Fatalf("%d candidates, %v", len(found), err)
	}
	c, err := verb.Validate(found[0].Case)
	if err != nil {
		t.Fatal(err)
	}
	c.Loose = true
	if sent := verb.Packets(c); len(sent) != 1 || bus.Check(sent[0].Frame).Rule != d.fatal {
		t.Errorf("want the fatal packet alone:\n%s", scenario.Format(c))
	}
	res := runner.Run(t.Context(), c, runner.Config{Target: d, Probed: env.Probed()})
	if causes := cause.Of(c, res); len(causes) != 1 || causes[0].Kind != causekey.TargetCrash {
		t.Errorf("the case shows %v: %s %s\n%s", causes, res.Verdict, res.Cause, scenario.Format(c))
	}
}

// holdAllBut returns a list that holds back more terms and all known bugs except the wanted ones, and the names of the bugs that it holds.
func holdAllBut(t *testing.T, wanted []string, more ...string) (list *quirks.List, held []string) {
	t.Helper()
	list = fuzztest.Quirks(t)
	for _, q := range list.All() {
		if !slices.Contains(wanted, q.Name) {
			held = append(held, q.Name)
		}
	}
	list, err := list.With(append([]string{"bug=" + strings.Join(held, ",")}, more...))
	if err != nil {
		t.Fatal(err)
	}
	return list, held
}

// Redis as the target fails the known bugs that no hold puts aside, each as its own cause, and solo episodes then leave them out.
func TestKnownBugsGoToTheTarget(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	wanted := []string{"wide-extension", "stale-lengths", "shard-id-short"}
	list, held := holdAllBut(t, append(wanted, "far-extension", "shard-id-malformed")) // their terms select the wanted ones too
	e := openEngine(t, campaign.Env{Target: oracletest.Redis(t), Quirks: list}, 0)
	stats, found, err := e.Episode(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	causes := map[string]string{}
	for _, c := range found {
		ca := cause.Of(c.Case, c.Result)[0]
		name := c.Case.Header.RedisBug.Name
		remark := "Redis 8.6.3 has the same bug: "
		if c.Case.Header.RedisBug.Effect == "crash" {
			remark = "Redis 8.6.3 crashes on this input too: "
		}
		if causes[ca.Key()] = name; slices.Contains(held, name) || !strings.HasSuffix(ca.Title, remark+name) {
			t.Errorf("%s: %s", name, ca.Title)
		}
	}
	for _, name := range wanted {
		if !slices.ContainsFunc(found, func(c triage.Candidate) bool { return c.Case.Header.RedisBug.Name == name }) {
			t.Errorf("%s was not found", name)
		}
	}
	if len(causes) != len(found) || stats.Held["quirk:bug=own-master"] != 1 {
		t.Errorf("%d candidates, causes %v, held %v", len(found), causes, stats.Held)
	}
	for seed := range uint64(4) {
		partial := map[busgen.Link][]byte{} // bytes that continue a partial packet are no packet of their own
		for _, op := range (busgen.Options{Solo: true, Detour: e.steer.detour(), Gaps: e.gaps.forEpisodes()}).Episode(seed).Ops {
			if op.Do == busgen.DoDial {
				delete(partial, op.Link)
			}
			before := partial[op.Link]
			partial[op.Link] = busgen.Remainder(bus.Redis, slices.Concat(before, op.Frame))
			if op.Do == busgen.DoSend && len(before) == 0 && bus.Check(op.Frame).Rule == bus.RuleExtLengthWide {
				t.Fatalf("seed %d sends a wide extension again", seed)
			}
		}
	}
}

// A campaign whose target crashes on an unsafe packet exits with 1 and says that Redis crashes on it too.
func TestUnsafePacketFailsTheCampaign(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	list, _ := holdAllBut(t, []string{"module-type-255"}, "rule=ext-out-of-bounds,ext-length-wide")
	env := campaign.Env{Target: oracletest.Redis(t), Quirks: list}
	e := openEngine(t, env, 1)
	var out strings.Builder
	opts := campaign.Options{Execs: 1, Dir: t.TempDir(), Out: &out, Triage: triage.Options{Target: env.Target, Times: 1}}
	sum, err := campaign.Run(t.Context(), e, opts)
	if err != nil || sum.ExitCode != 1 || !strings.Contains(out.String(), "Redis 8.6.3 crashes on this input too: module-type-255") {
		t.Errorf("%v\n%s", err, &out)
	}
}

func TestControlSendsNothingUnsafe(t *testing.T) {
	longtest.Slow(t)
	d := minimal{}
	e := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1)
	if results := e.sendUnsafe(t.Context(), &batch{}, true); results != nil {
		t.Errorf("%d solo episodes", len(results))
	}
}

// The first 18 packets of a campaign reach the 18 rules, also if the target crashes on one of them.
func TestSweepReachesEveryRule(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := minimal{fatal: bus.RuleExtPadding}
	e := openEngine(t, campaign.Env{Target: d}, 1)
	r, failures := e.sweep(t.Context())
	rules := slices.DeleteFunc(e.AllTokens(), func(token string) bool { return !strings.HasPrefix(token, "rule:") })
	if r.err != nil || len(rules) != 18 || r.Packets != 18 {
		t.Errorf("%d packets for %d rules: %v", r.Packets, len(rules), r.err)
	}
	for _, token := range rules {
		if !r.tokens[token] {
			t.Errorf("%s was not reached", token)
		}
	}
	if len(failures) != 1 || failures[0].kind() != causekey.TargetCrash {
		t.Errorf("%d failures, want one crash", len(failures))
	}
}

func TestSoloEpisodesReachEveryRule(t *testing.T) {
	reached := map[string]bool{}
	for seed := range uint64(16) {
		for token := range (busgen.Options{Solo: true, Bytewise: seed%2 == 1}).Episode(seed).Tokens {
			reached[token] = true
		}
	}
	for _, token := range new(Engine).AllTokens() {
		if strings.HasPrefix(token, "rule:") && !reached[token] {
			t.Errorf("%s was not reached", token)
		}
	}
}
