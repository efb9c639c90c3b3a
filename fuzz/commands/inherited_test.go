package commands

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// garbled is a server behind a proxy that edits its replies.
type garbled struct {
	oracle.Node
	proxy net.Listener
	edit  func([]byte) []byte
}

func (n garbled) Addr() netip.AddrPort { return n.proxy.Addr().(*net.TCPAddr).AddrPort() }

func (n garbled) garble(to, from net.Conn) {
	defer to.Close()
	buf := make([]byte, 1<<16)
	for size, err := from.Read(buf); err == nil; size, err = from.Read(buf) {
		_, _ = to.Write(n.edit(buf[:size]))
	}
}

func (n garbled) serve() {
	for client, err := n.proxy.Accept(); err == nil; client, err = n.proxy.Accept() {
		server, err := net.Dial("tcp", n.Node.Addr().String())
		if err != nil {
			client.Close()
			continue
		}
		go n.garble(client, server)
		go func() {
			defer server.Close()
			_, _ = io.Copy(server, client)
		}()
	}
}

// garbling puts a line feed into the errors about a wrong number of arguments, as old releases of Redis do with the errors of scripts.
func garbling(t *testing.T, d oracle.Driver) oracle.Driver {
	return editing(t, d, func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("wrong number"), []byte("wrong\nnumber")) })
}

func editing(t *testing.T, d oracle.Driver, edit func([]byte) []byte) oracle.Driver {
	return fuzztest.StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		proxy, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { proxy.Close() })
		n := garbled{proxy: proxy, edit: edit}
		spec.Directives = append(slices.Clip(spec.Directives), [2]string{"cluster-announce-port", strconv.Itoa(int(n.Addr().Port()))})
		if n.Node, err = d.Start(ctx, spec); err != nil {
			return nil, err
		}
		go n.serve()
		return n, nil
	})
}

// A reply that neither side can be understood in ends its stream, and not the campaign.
func TestBothSidesFailToAnswer(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: garbling(t, d), Target: garbling(t, d), Commands: 5000})
	for seed := range uint64(2) {
		if stats, found, err := e.Episode(t.Context(), seed); err != nil || stats.Cut != 1 || found != nil {
			t.Fatalf("seed %d: %d streams were cut: %v, %+v", seed, stats.Cut, err, found)
		}
	}
}

// A reply that fails to come once is noise if the reference is the one, or has it too in a replay. The target's alone is not.
func TestStallOfTheReferenceVaries(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	// stalling drops the next replies that have an error about arguments, if stalls says so.
	stalling := func(t *testing.T, stalls func() bool) oracle.Driver {
		return editing(t, d, func(b []byte) []byte {
			if bytes.Contains(b, []byte("wrong number")) && stalls() {
				return nil
			}
			return b
		})
	}
	for name, tc := range map[string]struct{ reference, referenceLater, varies bool }{
		"reference": {true, false, true}, "target, then reference": {false, true, true}, "target": {false, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var replaying, referenceHas, targetHas atomic.Bool
			e := unprobedEngine(t, Options{
				Oracle: stalling(t, func() bool {
					return (tc.reference || tc.referenceLater && replaying.Load()) && !referenceHas.Swap(true)
				}),
				Target:   stalling(t, func() bool { return !tc.reference && !targetHas.Swap(true) }),
				Commands: 500, Window: 8, ShrinkBudget: time.Minute, Progress: func(string) { replaying.Store(true) },
			})
			_, found, err := e.Episode(t.Context(), 0)
			if err != nil || len(found) != 1 || (found[0].Asked != nil && found[0].Asked.Varies) != tc.varies {
				t.Fatalf("%d candidates, %v: %+v", len(found), err, found[:min(1, len(found))])
			}
		})
	}
}

// Once the reference has stalled in a window with a blocking command, later streams have no such window.
func TestStallBehindABlockingCommand(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	var stalled atomic.Bool
	reference := editing(t, d, func(b []byte) []byte {
		if bytes.Contains(b, []byte("timeout is")) && !stalled.Swap(true) {
			return nil
		}
		return b
	})
	e := unprobedEngine(t, Options{
		Oracle: reference, Target: editing(t, d, bytes.Clone), Commands: 5000, Window: 8, Only: []string{"blpop"}, ShrinkBudget: -1,
	})
	for n, want := range []bool{false, true} {
		stats, _, err := e.Episode(t.Context(), 4) // the node of this seed serves its slots
		if held := stats.Held["stalls-the-reference"]; err != nil || !stalled.Load() || (held > 0) != want {
			t.Errorf("episode %d: %d commands were held back; stalled: %v, %v", n, held, stalled.Load(), err)
		}
	}
}

// A stall behind a blocking command is noise if the reference has it in a later replay, even though the target had it in the first ones.
func TestStallThatTheReferenceHasLater(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	d := oracletest.Redis(t)
	for name, referenceStalls := range map[string]bool{"both": true, "target": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var targetStalls atomic.Int32
			stalling := func(stalls func() bool) oracle.Driver {
				return editing(t, d, func(b []byte) []byte {
					_, rest, _ := bytes.Cut(b, []byte("timeout is"))
					if _, behind, _ := bytes.Cut(rest, []byte("\r\n")); len(behind) > 0 && stalls() {
						return b[:len(b)-len(behind)]
					}
					return b
				})
			}
			e := unprobedEngine(t, Options{
				Oracle:   stalling(func() bool { return referenceStalls && targetStalls.Load() > 2 }),
				Target:   stalling(func() bool { return targetStalls.Add(1) > 0 }),
				Commands: 5000, Window: 8, Only: []string{"blpop"}, ShrinkBudget: 15 * time.Second,
			})
			_, found, err := e.Episode(t.Context(), 4) // the node of this seed serves its slots
			if err != nil || len(found) != 1 || (found[0].Asked != nil && found[0].Asked.Varies) != referenceStalls {
				t.Fatalf("%d candidates, %v: %+v", len(found), err, found[:min(1, len(found))])
			}
		})
	}
}

// A crash of the target that does not come again is inherited only if the same stream then crashes the reference.
func TestIrregularCrashThatTheReferenceHasInAReplay(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	// crashing kills one server, at the first error about arguments for which now is true.
	crashing := func(t *testing.T, now func() bool) oracle.Driver {
		var running atomic.Pointer[oracle.Node]
		var crashed atomic.Bool
		return editing(t, fuzztest.Wrapping(d, func(n oracle.Node) oracle.Node { running.Store(&n); return n }), func(b []byte) []byte {
			if bytes.Contains(b, []byte("wrong number")) && now() && !crashed.Swap(true) {
				_ = (*running.Load()).Kill()
				return nil
			}
			return b
		})
	}
	for name, referenceCrashes := range map[string]bool{"both": true, "target": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var replaying atomic.Bool
			e := unprobedEngine(t, Options{
				Oracle:   crashing(t, func() bool { return referenceCrashes && replaying.Load() }),
				Target:   crashing(t, func() bool { return true }),
				Commands: 500, Window: 8, ShrinkBudget: time.Minute, Progress: func(string) { replaying.Store(true) },
			})
			_, found, err := e.Episode(t.Context(), 0)
			i := slices.IndexFunc(found, func(c triage.Candidate) bool { return c.Kind == causekey.TargetCrash })
			if err != nil || i < 0 || (found[i].Asked != nil && found[i].Asked.OnBoth) != referenceCrashes {
				t.Fatalf("%v: %+v", err, found)
			}
		})
	}
}

// A saved stream begins with a complete window.
func TestTailKeepsWindows(t *testing.T) {
	ops := make([]cmdgen.Op, 2*maxTail)
	start := maxTail - 10
	ops[start-1].Last = true
	if got := tail(ops, &difference{}); len(got) != len(ops)-start {
		t.Errorf("%d commands, want %d", len(got), len(ops)-start)
	}
}

// A crash that both sides have after the same commands is reported as that, and once.
func TestCrashOfBothSides(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: d, Target: fuzztest.Configured(d), Commands: 500})
	episodes(t, e, 1)
	for _, s := range e.bed.sides {
		_, _ = s.admin.Do("DEBUG", "ASSERT")
		<-s.node.Done()
	}
	if found := episodes(t, e, 2); len(found) != 1 || found[0].Kind != causekey.TargetCrash || found[0].Asked == nil || !found[0].Asked.OnBoth {
		t.Fatalf("the crashes give %+v", found)
	}
}

// Streams come to avoid the command that crashes both sides, and little else.
func TestSteeringFindsTheTrigger(t *testing.T) {
	var s steering
	all, trigger := cmdgen.NewSupport(), cmdgen.LoadCatalog().ByName["client|no-touch"].ID
	everything := &cmdgen.Window{}
	for _, c := range cmdgen.LoadCatalog().All {
		everything.IDs = append(everything.IDs, c.ID)
	}
	crashes := 0
	for seed := range uint64(100) {
		if sup := s.support(all, seed); !sup.Skipped[trigger] {
			crashes++
			s.crashed("gone", sup, []*cmdgen.Window{everything})
		}
	}
	skipped := slices.DeleteFunc(s.support(all, 100).Skipped, func(skipped bool) bool { return !skipped })
	if crashes > 12 || len(skipped) > fewSuspects || slices.Contains(all.Skipped, true) {
		t.Errorf("after %d crashes, %d commands are left out", crashes, len(skipped))
	}
}

// Valkey counts the bytes of the bus in CLUSTER INFO, and changes the owner of a slot when a puppet answers its timer.
func TestValkeyAgreesWithItself(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	d := oracletest.Server(t, "valkey", "9")
	e := newEngine(t, Options{Oracle: d, Target: d, Commands: 20_000, ShrinkBudget: -1})
	for _, c := range episodes(t, e, 1, 2, 3, 4, 5, 6) {
		t.Error(c.Note)
	}
}
