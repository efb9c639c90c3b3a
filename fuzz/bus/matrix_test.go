//go:build slow

package bus

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// slip changes what a node makes of some bytes on its bus, as a bug in its parser would. It may also kill the node.
type slip func(n oracle.Node, spec oracle.NodeSpec, written []byte) []byte

// slippingNetwork applies slips to the links that the matrix opens.
type slippingNetwork struct{ byAddress sync.Map }

func (s *slippingNetwork) build(d oracle.Driver, change slip) oracle.Driver {
	return fuzztest.StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		spec.Shared = false // a slip may kill it
		n, err := d.Start(ctx, spec)
		if err == nil {
			s.byAddress.Store(n.BusAddr(), func(b []byte) []byte { return change(n, spec, b) })
		}
		return n, err
	})
}

func (s *slippingNetwork) dial(addr netip.AddrPort) (net.Conn, error) {
	c, err := net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(addr))
	if err != nil {
		return nil, err
	}
	if change, slips := s.byAddress.Load(addr); slips {
		return slippingLink{c, change.(func([]byte) []byte)}, nil
	}
	return c, nil
}

type slippingLink struct {
	*net.TCPConn
	change func([]byte) []byte
}

func (l slippingLink) Write(b []byte) (int, error) { return l.TCPConn.Write(l.change(bytes.Clone(b))) }

func noSlip(_ oracle.Node, _ oracle.NodeSpec, b []byte) []byte { return b }

// ignoring returns a slip after which a node ignores the host name x<c>y, by giving its extension an unknown type.
func ignoring(c string) slip {
	return func(_ oracle.Node, _ oracle.NodeSpec, b []byte) []byte {
		return bytes.ReplaceAll(b, []byte("\x00\x00\x00\x00x"+c+"y\x00"), []byte("\x00\x4d\x00\x00x"+c+"y\x00"))
	}
}

// sent runs a part of the matrix, and returns what it counts and reports.
func sent(t *testing.T, net *slippingNetwork, send func(context.Context, *batch) []result) (stats campaign.Stats, found []triage.Candidate) {
	t.Helper()
	var mu sync.Mutex
	b := &batch{Report: func(c triage.Candidate) {
		mu.Lock()
		defer mu.Unlock()
		found = append(found, c)
	}}
	stats, err := sum(t.Context(), send(transport.WithDialer(t.Context(), net.dial), b))
	if err != nil {
		t.Fatal(err)
	}
	return stats, found
}

func charactersJob(t *testing.T) sheetJob {
	t.Helper()
	sheets, err := packetmatrix.Safe()
	if err != nil {
		t.Fatal(err)
	}
	sheet := sheets[slices.IndexFunc(sheets, func(c *scenario.Case) bool { return c.Name() == "packets/characters" })]
	return sheetJob{sheet: sheet, packets: packetmatrix.Packets(sheet), check: sameAnswers}
}

// The model is the node's own code, so the generated episodes would hold back a host name that the node wrongly refuses.
func TestMatrixFindsARefusedHostNameInEachMode(t *testing.T) {
	t.Parallel()
	isHardened := func(spec oracle.NodeSpec) bool {
		return slices.Contains(spec.Directives, [2]string{"mode", "hardened"})
	}
	var network slippingNetwork
	target := network.build(oracletest.Bundled(t), func(n oracle.Node, spec oracle.NodeSpec, b []byte) []byte {
		if isHardened(spec) {
			return ignoring(".")(n, spec, b)
		}
		return ignoring("-")(n, spec, b)
	})
	e := openEngine(t, campaign.Env{Oracle: oracletest.Redis(t), Target: target, Unrecorded: true}, 2)
	job := charactersJob(t)
	stats, found := sent(t, &network, func(ctx context.Context, b *batch) []result { return e.runSheets(ctx, b, []sheetJob{job}) })
	if want := uint64(2 * len(job.packets)); stats.Packets != want || len(found) != 2 {
		t.Fatalf("want two findings among %d packets, got %d among %d", want, len(found), stats.Packets)
	}
	for _, c := range found {
		text := string(scenario.Format(c.Part))
		want := "x-y"
		if strings.Contains(text, "mode=hardened") {
			want = "x.y"
		}
		if !strings.Contains(c.Key, "lacks fields sender_hostname") || !strings.Contains(text, want) || len(packetmatrix.Packets(c.Part)) != 1 {
			t.Errorf("want a missing host name with a case that sends only %s, got %s with:\n%s", want, c.Key, text)
		}
	}
}

// acceptsMissingExtension stands for a read beyond the packet: a count of extensions that are not there does not drop it.
func acceptsMissingExtension(_ oracle.Node, _ oracle.NodeSpec, b []byte) []byte {
	const extCount = 2214
	if frame, _, _ := bus.CutFrame(b); frame != nil && bus.Check(frame).Rule == bus.RuleExtOutOfBounds && len(frame) == bus.HeaderLen {
		clear(b[extCount : extCount+2])
	}
	return b
}

// Two builds must answer the unsafe packets alike, unless the reference shows that it reads beyond them.
func TestUndefinedPacketsAreComparedUnlessTheReferenceVaries(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	varying := func() slip {
		var turn atomic.Int32
		return func(n oracle.Node, spec oracle.NodeSpec, b []byte) []byte {
			if changed := acceptsMissingExtension(n, spec, bytes.Clone(b)); !bytes.Equal(changed, b) && turn.Add(1)%2 == 0 {
				return changed
			}
			return b
		}
	}
	crashing := func(n oracle.Node, _ oracle.NodeSpec, b []byte) []byte {
		if frame, _, _ := bus.CutFrame(b); frame != nil && bus.Check(frame).Rule == bus.RuleModuleLengthWraps {
			_ = n.Kill() // the step reports a node that is gone
		}
		return b
	}
	for name, tc := range map[string]struct {
		reference, target slip
		want              cause.Kind
		counted           outcomes.Outcome
	}{
		"a stable reference shows a changed answer":    {noSlip, acceptsMissingExtension, causekey.Divergence, ""},
		"a varying reference hides it":                 {varying(), acceptsMissingExtension, "", outcomes.Unstable},
		"a varying reference does not hide a crash":    {varying(), crashing, causekey.TargetCrash, outcomes.Unstable},
		"a reference that crashes hides these packets": {crashing, acceptsMissingExtension, "", outcomes.ReferenceStops},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var network slippingNetwork
			node := oracletest.Bundled(t)
			e := twoBuilds(t, network.build(node, tc.reference), network.build(node, tc.target))
			stats, found := sent(t, &network, func(ctx context.Context, b *batch) []result { return e.sendUnsafeMatrix(ctx, b, nil) })
			isOther := func(c triage.Candidate) bool { return c.Kind != tc.want }
			if (found == nil) != (tc.want == "") || slices.ContainsFunc(found, isOther) {
				t.Errorf("want findings of the kind %q, got %d: %+v", tc.want, len(found), found[:min(1, len(found))])
			}
			if stats.Packets == 0 || tc.counted != "" && stats.Ruled[tc.counted] == 0 {
				t.Errorf("want compared packets, and some counted as %q; got %d and %v", tc.counted, stats.Packets, stats.Ruled)
			}
		})
	}
}

// A short campaign has no time for a rerun, so what corrupts both builds must be inherited as it is reported.
func TestPacketThatCorruptsBothBuildsIsInherited(t *testing.T) {
	t.Parallel()
	sheets, err := packetmatrix.Unsafe()
	if err != nil {
		t.Fatal(err)
	}
	job := sheetJob{sheet: sheets[slices.IndexFunc(sheets, func(c *scenario.Case) bool { return strings.HasSuffix(c.Name(), "gossip") })], check: sameAnswers}
	job.packets = slices.DeleteFunc(packetmatrix.Packets(job.sheet), func(p *scenario.Step) bool { return packetmatrix.BugOf(p) != "gossip-myself" })[:1]
	redis := oracletest.Redis(t)
	e := twoBuilds(t, redis, redis)
	_, found := sent(t, new(slippingNetwork), func(ctx context.Context, b *batch) []result { return e.runSheets(ctx, b, []sheetJob{job}) })
	if len(found) != 1 || found[0].Kind != cause.Invariant || !found[0].Asked.IsInherited() {
		t.Errorf("want one inherited corruption, got %+v", found)
	}
}

// A target that has Redis's known bugs gets no packet that puts stale memory into its state. It still gets the short messages, whose stale reads have
// broken no server. A target without those bugs gets all.
func TestStaleReadsAreLeftOutAfterTheirBugs(t *testing.T) {
	t.Parallel()
	cases, err := fuzztest.Quirks(t).Cases()
	if err != nil {
		t.Fatal(err)
	}
	shown := map[string]bool{}
	for _, c := range cases {
		shown[twin.Judge(c)] = true
	}
	sheets, err := packetmatrix.Unsafe()
	if err != nil {
		t.Fatal(err)
	}
	for _, sheet := range sheets {
		for _, packet := range packetmatrix.Packets(sheet) {
			rule := twin.Judge(packetmatrix.Only(sheet, packet))
			isMessage := slices.Contains([]string{"publish-short", "module-short", "module-length-wraps"}, rule)
			isStale := slices.Contains(packet.Expect, packetmatrix.ReadsBeyond) && !isMessage
			if repeatsStaleRead(sheet, packet, shown) != isStale || repeatsStaleRead(sheet, packet, nil) {
				t.Errorf("%s: %q, under the rule %q", packet.Text(), packet.Expect, rule)
			}
		}
	}
}
