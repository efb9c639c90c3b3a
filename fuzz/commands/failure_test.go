package commands

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

// A server that dies after its stream is a finding of that stream, and the campaign continues.
func TestDeathAfterStream(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: d, Commands: 500, ShrinkBudget: -1})
	if found := episodes(t, e, 1); len(found) > 0 {
		t.Fatalf("before the crash: %s", found[0].Note)
	}
	s := e.bed.sides[oracleSide]
	if _, err := s.admin.Do("DEBUG", "SEGFAULT"); err == nil {
		t.Fatal("the server survived")
	}
	<-s.node.Done()
	if found := episodes(t, e, 2, 3); len(found) != 1 || found[0].Kind != causekey.OracleCrash || found[0].Case == nil {
		t.Fatalf("the crash gives %+v", found)
	}
}

// A crash whose log names no place has the same cause when it happens again. Otherwise its stream could not be shrunk.
func TestCrashWithoutAPlace(t *testing.T) {
	causeOf := func(log string) string {
		return (&difference{failed: record.Violation{Check: record.Crash}, what: failureReason(errors.New("exit status 1\n" + log)), log: log}).cause()
	}
	first, again := causeOf("3610:M 27 Dec 2026 12:37:24.453 # out of luck"), causeOf("14066:M 27 Dec 2026 12:39:01.186 # out of luck")
	if other := causeOf("3610:M 27 Dec 2026 12:37:24.453 # out of disk"); first != again || first == other {
		t.Errorf("the causes are %q and %q, and %q for another crash", first, again, other)
	}
	long := ":M 27 Dec 2026 12:37:24.453 # " + strings.Repeat("out of luck ", 20)
	if first, again := causeOf("742"+long), causeOf("26951"+long); first != again {
		t.Errorf("with a log that is cut, the causes are %q and %q", first, again)
	}
}

type watchedConn struct {
	net.Conn
	beforeRead func()
}

func (c watchedConn) Read(b []byte) (int, error) {
	c.beforeRead()
	return c.Conn.Read(b)
}

// The time runs out before a hang can be confirmed. The episode must still return it.
func TestHangAtTheDeadline(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: d, Commands: 500, ShrinkBudget: -1})
	episodes(t, e, 1)
	paused := e.bed.sides[targetSide].node
	if err := paused.Pause(); err != nil {
		t.Fatal(err)
	}
	// The time counts from the first read that hangs, however long the episode takes to get there.
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ctx = transport.WithDialer(ctx, func(addr netip.AddrPort) (net.Conn, error) {
		c, err := transport.Dial(t.Context(), addr, replyTimeout)
		if err != nil || addr != paused.Addr() {
			return c, err
		}
		return watchedConn{c, func() { time.AfterFunc(stallTime, cancel) }}, nil
	})
	_, found, err := e.Episode(ctx, 2)
	if !errors.Is(err, context.Canceled) || len(found) != 1 || found[0].Kind != causekey.TargetHang {
		t.Fatalf("got %v and %+v", err, found)
	}
}

// If the reference is silent too, the stream counts as cut. That misses a new hang in the same window as an old one.
func TestBothBuildsHangAtTheDeadline(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	for _, both := range []bool{false, true} {
		e := unprobedEngine(t, Options{Oracle: d, Target: d, ReferenceKind: refkind.OtherBuild, Commands: 500, ShrinkBudget: -1})
		episodes(t, e, 1)
		errs := [2]error{targetSide: os.ErrDeadlineExceeded}
		if both {
			errs[oracleSide] = os.ErrDeadlineExceeded
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := e.bed.explain(ended, &difference{}, errs); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		if cut := e.queueInterrupted(); cut != both || (e.queued == nil) != both {
			t.Errorf("both are silent: %t; cut: %t; candidates: %d", both, cut, len(e.queued))
		}
	}
}

// reportingNode is a server that logs a UBSan report once it has executed a WATCH, and keeps running.
type reportingNode struct {
	oracle.Node
	reported bool
}

func (n *reportingNode) NextReport() *crash.Report {
	c, err := client.Dial(context.Background(), n.Addr(), time.Minute)
	if err != nil {
		return nil
	}
	defer c.Close()
	stats, _ := c.Text("INFO", "commandstats")
	if _, calls, ok := strings.Cut(stats, "cmdstat_watch:calls="); !ok || calls[0] == '0' || n.reported {
		return nil
	}
	n.reported = true
	return crash.All("a.c:1:2: runtime error: division by zero\n    #0 0x1 in watchCommand a.c:1\n")[0]
}

// A report from a target that keeps running is one candidate, whose case has the command that caused it. The stream continues.
func TestLoggedReport(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	target := fuzztest.Wrapping(d, func(n oracle.Node) oracle.Node { return &reportingNode{Node: n} })
	e := unprobedEngine(t, Options{Oracle: d, Target: target, Commands: 5000, ShrinkBudget: -1})
	seed := uint64(1)
	for topologyOf(seed).Replica || topologyOf(seed).State() != "ok" { // they refuse WATCH
		seed++
	}
	stats, found, err := e.Episode(t.Context(), seed)
	if err != nil || len(found) != 1 || stats.Commands < 5000 {
		t.Fatalf("%d commands, %v: %+v", stats.Commands, err, found)
	}
	if c := found[0]; c.Kind != cause.Invariant || c.Note != "target: logged undefined behavior: division by zero in watchCommand" {
		t.Errorf("the candidate is %s: %s", c.Kind, c.Note)
	}
	if text := string(scenario.Format(found[0].Case)); !strings.Contains(text, " WATCH ") || strings.Count(text, "\na/c") > 1000 {
		t.Errorf("the case has no WATCH, or the entire stream:\n%.2000s", text)
	}
}

// A server that hangs before it has been sent any command ends the campaign, and is reported all the same.
func TestHangInTheSetUp(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	d := oracletest.Redis(t)
	target := fuzztest.Wrapping(d, func(n oracle.Node) oracle.Node {
		if err := n.Pause(); err != nil {
			t.Error(err)
		}
		return n
	})
	_, found, err := newEngine(t, Options{Oracle: d, Target: target}).Episode(t.Context(), 1)
	if err == nil || len(found) != 1 || found[0].Kind != causekey.TargetHang {
		t.Errorf("got %v and %+v", err, found)
	}
}

// A server that has stalled is stopped and blamed. If the time runs out before its successor has started, there is no log to read.
func TestDeadlineAfterAStalledServerWasStopped(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: d, Commands: 500, ShrinkBudget: -1})
	episodes(t, e, 1)
	e.bed.sides[targetSide].stalled.Store(true)
	e.stopFailed()
	e.queueInterrupted()
	if e.queued != nil {
		t.Errorf("it is blamed again: %+v", e.queued)
	}
}

// A query of the state that neither side answers is no difference.
func TestBothSidesFailAQuery(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: d, Commands: 500, ShrinkBudget: -1})
	episodes(t, e, 1)
	p := &session{bed: e.bed, coverage: newCoverage(e.catalog)}
	if differs, _, err := p.ask(t.Context(), [][]string{{"QUIT"}, {"DBSIZE"}}); differs != nil || !errors.Is(err, errBothSilent) {
		t.Errorf("got %+v, %v", differs, err)
	}
}

// losingConn drops the writes for which loses returns true, so that they get no reply.
type losingConn struct {
	net.Conn
	loses func(b []byte) bool
}

func (c losingConn) Write(b []byte) (int, error) {
	if c.loses(b) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// A lost reply at the deadline is no hang, and is not held against the target if the reference loses it too.
func TestLostReplyAtTheDeadline(t *testing.T) {
	const seed = 1
	unanswered := firstWindowInMemory(t, seed).Bytes(0)
	for _, both := range []bool{false, true} {
		ratetest.OnHealthyServers(t, func(ctx context.Context, t *testing.T, s ratetest.Sides) {
			e, dial := inMemoryEngine(t, s), transport.DialerIn(ctx)
			e.opts.Lockstep = true
			ctx = transport.WithDialer(ctx, func(addr netip.AddrPort) (net.Conn, error) {
				c, err := dial(addr)
				return losingConn{c, func(b []byte) bool {
					return bytes.Equal(b, unanswered) && (both || addr == e.bed.sides[targetSide].node.Addr())
				}}, err
			})
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			time.AfterFunc((stallTime+replyTimeout)/2, cancel)
			want := []cause.Kind{causekey.Divergence}
			if both {
				want = nil
			}
			stats, found, err := e.Episode(ctx, seed)
			var got []cause.Kind
			for _, c := range found {
				got = append(got, c.Kind)
			}
			if !errors.Is(err, context.Canceled) || !slices.Equal(got, want) || len(got)+int(stats.Cut) != 1 {
				t.Errorf("both are silent: %t; found %v, cut %d, %v", both, got, stats.Cut, err)
			}
		})
	}
}

// The node answers again by the time that its health is checked. As a mere difference that does not repeat, the freeze would pass between two builds.
func TestFreezeBeyondTheLimitIsAHang(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var freezer fuzztest.Freezer
	d := oracletest.Bundled(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: freezer.Build(d), ReferenceKind: refkind.OtherBuild, Commands: 500, ShrinkBudget: -1})
	freezer.Arm("\r\nGET\r\n")
	_, found, err := e.Episode(transport.WithDialer(t.Context(), freezer.Dial), 1)
	if err != nil || !slices.ContainsFunc(found, func(c triage.Candidate) bool { return c.Kind == causekey.TargetHang }) {
		t.Errorf("got %v and %+v, want a hang", err, found)
	}
}
