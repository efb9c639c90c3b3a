//go:build slow

package bus

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/excusetest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// scene is a run with the bundled node on both sides, and a fault at one site of the target.
type scene struct {
	site   site
	excuse outcomes.Outcome
	// episodes run one after another on the same lane. Without any, the scene runs [answersMeet].
	episodes []*busgen.Episode
	// ofReference is a fault that the reference has at the site too.
	ofReference excusetest.Fault
	// unreached is set if the excuse keeps the run from the site.
	unreached bool
	// once limits the fault to its first hit, and gives it all its reruns. They take time, so the other scenes have only one.
	once bool
}

func TestExcuses(t *testing.T) {
	t.Parallel()
	node := oracletest.Bundled(t)
	excusetest.Cross(t, excusetest.Bus, map[string]scene{
		"unsent":       {site: atMeet, excuse: outcomes.NotSent},
		"once":         {site: atPong, excuse: outcomes.Rare, episodes: []*busgen.Episode{onePing()}, once: true},
		"closed":       {site: atPong, excuse: outcomes.LinkClosed, episodes: []*busgen.Episode{pingAndBadPrefix()}},
		"reset":        {site: atReset, excuse: outcomes.AfterReset, episodes: []*busgen.Episode{raisesEpoch(), raisesEpoch()}},
		"moved":        {site: atPong, excuse: outcomes.Held, episodes: []*busgen.Episode{turnsUp(busgen.Options{}, true)}, unreached: true},
		"returned":     {site: atPong, excuse: outcomes.Held, episodes: []*busgen.Episode{turnsUp(busgen.Options{}, false)}},
		"stale-memory": {site: atUndefined, excuse: outcomes.Unstable, episodes: []*busgen.Episode{onePing()}, ofReference: excusetest.VaryingValue},
		"fatal-packet": {
			site: atUndefined, excuse: outcomes.ReferenceStops, episodes: []*busgen.Episode{onePing()}, ofReference: excusetest.Crash, unreached: true,
		},
		"stopped":       {site: atUndefined, excuse: outcomes.Stopped, episodes: []*busgen.Episode{onePing()}, unreached: true},
		"accepted-lack": {site: atSubscribe, excuse: outcomes.AcceptedLack, episodes: []*busgen.Episode{onePing()}, unreached: true},
		"both-lack":     {site: atSubscribe, excuse: outcomes.ReferenceLacks, episodes: []*busgen.Episode{onePing()}, unreached: true},
	}, func(t *testing.T, s scene, kind refkind.Kind, fault excusetest.Fault) excusetest.Result {
		t.Helper()
		return s.run(t, node, kind, fault)
	})
}

// pingAndBadPrefix returns an episode that makes the node close a link before its PONG has been compared.
func pingAndBadPrefix() *busgen.Episode {
	const impossibleLength = 9
	e := onePing()
	bad := binary.BigEndian.AppendUint32([]byte(bus.Signature), impossibleLength)
	return e.With(append(slices.Clip(e.Ops), busgen.Op{Do: busgen.DoSend, Link: e.Ops[1].Link, Frame: bad}), e.Met)
}

// raisesEpoch returns an episode after which the node has a current epoch that a reset must clear.
func raisesEpoch() *busgen.Episode {
	e := onePing()
	bus.View(e.Ops[1].Frame).SetCurrentEpoch(5)
	return e
}

// run also requires that a fault at a site within reach has struck, and that the scene's excuse was counted in that very run.
func (s scene) run(t *testing.T, node oracle.Driver, kind refkind.Kind, fault excusetest.Fault) (r excusetest.Result) {
	t.Helper()
	n, failures := &faultyNetwork{t: t, site: s.site, once: s.once}, register.New()
	var strikes atomic.Int64
	reference := failures.Reference.Watch(n.build(node, s.ofReference, new(atomic.Int64)))
	target := failures.Target.Watch(n.build(node, fault, &strikes))
	ctx := transport.WithDialer(t.Context(), n.dial)
	if s.episodes == nil {
		r = runUnsafeCase(ctx, t, runner.Config{Oracle: reference, Target: target, ReferenceKind: kind})
	} else {
		r = s.runCampaign(ctx, t, kind, reference, target)
	}
	switch {
	case fault == "":
	case (strikes.Load() == 0) != s.unreached:
		t.Errorf("the fault has struck %d times\n%s", strikes.Load(), r.Report)
	case r.ExitCode == outcomes.ExitOK && !r.Has(s.excuse):
		t.Errorf("the run passes without the outcome %s: %+v", s.excuse, r.Counts)
	}
	return r
}

const (
	startsNode = "\nnode a\n----\nok\n\n"
	// answersMeet is a case in which the node only has to survive the answer to its MEET.
	answersMeet = casetest.PacketHeader + "compare: none\n" + startsNode + `puppet p
----
ok

a CLUSTER MEET $p.ip $p.port $p.cport
----
+OK

p reply MEET PONG within=1s link=in
----
ok
`
)

// runUnsafeCase adds a case without a fault, because a run that skips every case does not pass. It does without a suite, which would stretch the
// wait for a lost reply tenfold on a busy machine.
func runUnsafeCase(ctx context.Context, t *testing.T, cfg runner.Config) (r excusetest.Result) {
	t.Helper()
	cfg.Seed, cfg.Mode = 1, verdict.Strict
	var report strings.Builder
	for _, c := range []*scenario.Case{
		casetest.Parse(t, "answers_meet.case", answersMeet),
		casetest.Parse(t, "healthy.case", casetest.PacketHeader+"compare: none\n"+startsNode+"a PING\n----\n+PONG\n"),
	} {
		res := runner.Run(ctx, c, cfg)
		r.Merge(res.Counts())
		fmt.Fprintf(&report, "%s: %s: %s\n", res.Case, res.Verdict, res.Cause)
	}
	r.ExitCode, r.Report = r.RunExitCode(outcomes.Policy{ReferenceKind: cfg.ReferenceKind}), report.String()
	return r
}

// fixedEpisodes is an engine that compares the given episodes in the place of generated ones.
type fixedEpisodes struct {
	engine   *Engine
	episodes []*busgen.Episode
	// undefined has packets of the matrix, which follow the episodes as they do with --new.
	undefined []sheetJob
	// stopped ends the time before those packets.
	stopped bool
}

// missingExtensionJob returns the first packet of the matrix that announces an extension and has none.
func missingExtensionJob(t *testing.T) sheetJob {
	t.Helper()
	sheets, err := packetmatrix.Unsafe()
	if err != nil {
		t.Fatal(err)
	}
	sheet := sheets[slices.IndexFunc(sheets, func(c *scenario.Case) bool { return strings.HasSuffix(c.Name(), "counts") })]
	return sheetJob{sheet: sheet, packets: packetmatrix.Packets(sheet)[:1]}
}

func (e fixedEpisodes) Name() string { return e.engine.Name() }

// Episode stops at the first candidate, because a further hit would only take time.
func (e fixedEpisodes) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	var mu sync.Mutex
	var found []triage.Candidate
	b := &batch{Report: func(c triage.Candidate) {
		mu.Lock()
		defer mu.Unlock()
		found = append(found, c)
	}}
	var results []result
	for _, ep := range e.episodes {
		r := e.engine.compareOn(ctx, e.engine.lanes[0], ep)
		e.engine.submit(ctx, b, &r, func() {})
		b.pending.Wait()
		if results = append(results, r); found != nil {
			break
		}
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if e.stopped {
		stop()
	}
	stats, err := sum(ctx, append(results, e.engine.compareUndefined(ctx, b, e.undefined)...))
	return excusetest.OutOfTime(stats, found, err)
}

func (s scene) runCampaign(ctx context.Context, t *testing.T, kind refkind.Kind, reference, target oracle.Driver) excusetest.Result {
	t.Helper()
	env := campaign.Env{Oracle: reference, Target: target, ReferenceKind: kind}
	opts := campaign.Options{Seed: 1, Execs: 1, Dir: t.TempDir()}
	if s.site == atSubscribe {
		opts.Lacks = excusetest.Lacking(t, &env, kind, feature.PubSub, s.excuse)
	}
	e, err := Open(ctx, env, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	e.lanes[0].skipsWarmUp = true // no episode has slots
	// A failure goes to triage without a reduction, each step of which would wait for the crash or the hang.
	e.references, e.reducers.pools = nil, nil
	opts.Triage = triage.Options{Oracle: reference, Target: target, ReferenceKind: kind, Times: 1, ReduceBudget: time.Nanosecond}
	if s.once {
		opts.Triage.Times = 0
	}
	fixed := fixedEpisodes{engine: e, episodes: s.episodes, stopped: s.excuse == outcomes.Stopped}
	if s.site == atUndefined {
		fixed.undefined = []sheetJob{missingExtensionJob(t)}
	}
	summary, err := campaign.Run(ctx, fixed, opts)
	if err != nil {
		t.Fatal(err)
	}
	var report strings.Builder
	if err := summary.WriteText(&report); err != nil {
		t.Fatal(err)
	}
	return excusetest.Result{Counts: summary.Outcomes, ExitCode: summary.ExitCode, Report: report.String()}
}
