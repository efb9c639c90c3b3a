package excusetest

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/ledger"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

// scene is a case with its two servers. The zero value has the fault in STRLEN.
type scene struct {
	// site is the command that has the fault, and steps are those that come before the case asks for the expiry time.
	site, steps string
	name        string
	header      string
	// builtIn names a case of the suite that takes the place of steps, because the answers of other releases are needed.
	builtIn string
	// answers, if not empty, names the set of answers of the release that the reference stands for.
	answers string
	// reference and target have further replies of each build. The fault takes the place of the target's.
	reference, target map[string]string
	// once limits the fault to the first server that gets the command, oneReply to its first reply, and referenceOnce does so for the reference's
	// further replies. targetOnce is the same for the target's.
	once, oneReply, referenceOnce, targetOnce bool
	// from, if not empty, is the command until which a server has neither the fault nor further replies.
	from string
	// reply, if not nil, puts the number at the site in a text.
	reply func(int64) string
	// varies makes the number at the site random on both builds.
	varies   bool
	baseline string
	// list names a built-in baseline.
	list   string
	mode   string
	adjust func(*gate.Suite, *gate.Run, *scenario.Case)
}

const (
	strlen      = "a STRLEN k\n----\n:5\n\n"
	earlier     = "a ECHO x\n----\n+OK\n\n"
	invalidCall = "a STRLEN k x\n----\n-ERR old words\n\n"
	// ofSnapshot is a query that only the snapshot sends.
	ofSnapshot = "INFO clients"
	current    = "format 9\n"
)

var (
	crashes  = map[string]string{"ECHO x": ratetest.Crash + "old"}
	oldWords = map[string]string{"STRLEN k x": "-ERR old words"}
	newWords = map[string]string{"STRLEN k x": "-ERR new words"}
	unknown  = map[string]string{"GAINED k": unknownReply}
)

const (
	unknownReply = "-ERR unknown command 'GAINED', with args beginning with: 'k'"
	gained       = "a GAINED k\n----\n" + unknownReply + "\n\n"
)

const (
	// view shows a node's view of the cluster.
	view     = "CLUSTER COUNTKEYSINSLOT 1"
	viewStep = "a " + view + "\n----\n:5\n\n"
	columns  = "a columns A=own\n----\nok\n\n"
	denyRole = "ACL SETUSER default -role"
	addUser  = "ACL SETUSER other on"
	noPerm   = "-NOPERM User default has no permissions to run this command"
	publish  = "PUBLISH c m"
	// twoSlots shows the bug msetex-is-not-routed.
	twoSlots  = "MSETEX 2 a 1 b 2"
	crossSlot = "-CROSSSLOT Keys in request don't hash to the same slot"
)

// portZero breaks the first invariant, whose cause is portCause.
var portZero = map[string]string{"CLUSTER NODES": ratetest.Bulk(strings.Repeat("a", 40) + " :7000@0 myself,master - 0 0 0 connected 0-16383\n")}

const portCause = `CLUSTER NODES: bus port of '' is not a port`

// breaksPort says that the probe has found that.
func breaksPort(s *gate.Suite, _ *gate.Run, _ *scenario.Case) {
	s.Probed.Broken = []failure.Signature{failure.Invariant(`CLUSTER NODES: bus port of ":7000@0" is not a port`)}
}

var (
	refusesPing = map[string]string{"PING": noPerm}
	viewed      = map[string]string{view: ":5"}
	defended    = map[string]string{view: ":4", ratetest.File + ledger.File: `{"seq":1,"action":"A1","classes":["ResourceClamp"]}` + "\n"}
)

// accepted returns the step of a command that is answered with +OK.
func accepted(command string) string { return "a " + command + "\n----\n+OK\n\n" }

func publishCounter(n int64) string {
	return ratetest.Bulk(fmt.Sprintf("cluster_state:ok\r\ncluster_stats_messages_sent:0\r\ncluster_stats_messages_publish_received:%d\r\n", n))
}

// roleWith returns a reply to ROLE that is right only for the right number, and otherwise names another role.
func roleWith(n int64) string {
	if n != 5 {
		return fmt.Sprintf("*3\r\n$5\r\nslave\r\n:%d\r\n*0", n)
	}
	return "*3\r\n$6\r\nmaster\r\n:0\r\n*0"
}

// allowGained does nothing without a live reference, because only that can show what the target has gained.
func allowGained(s *gate.Suite, r *gate.Run, _ *scenario.Case) {
	if s.Oracle != nil {
		r.Added = addition.Names{Commands: []string{"GAINED"}}
	}
}

// addRows makes the rows of a case those that a live server has added.
func addRows(_ *gate.Suite, _ *gate.Run, c *scenario.Case) {
	for _, st := range c.StepList() {
		st.Added = matrix.IsRow(st)
	}
}

// crashesRedis returns the name of a case in which the recorded release is known to fail.
func crashesRedis() string {
	all := bugs.All()
	return all[slices.IndexFunc(all, func(b *bugs.Bug) bool {
		return b.Effect != bugs.Wrong && b.Affects(oracle.RecordedRelease()) && strings.HasPrefix(b.Case, "unsafe/")
	})].Case
}

var scenes = map[string]scene{
	"plain":         {},
	"mask":          {site: "MEMORY USAGE k", steps: "a MEMORY USAGE k\n----\n:<bytes>\n\n"},
	"wording":       {site: "STRLEN k x", steps: invalidCall, reference: oldWords, target: newWords, baseline: current + "ok | wording | ours"},
	"after-wording": {steps: invalidCall + strlen, reference: oldWords, target: newWords, baseline: current + "ok | wording | ours"},
	"added":         {site: "GAINED k", steps: gained, reference: unknown, adjust: allowGained},
	"after-added":   {steps: gained + strlen, reference: unknown, adjust: allowGained},
	"late":          {steps: "wait a within=1s\nSTRLEN k\n----\n:5\n\n", once: true},
	"settled":       {site: ofSnapshot, once: true, oneReply: true},
	"fast-clock":    {once: true, adjust: func(s *gate.Suite, _ *gate.Run, _ *scenario.Case) { s.Pace = 10 }},
	"retried":       {steps: earlier + strlen, reference: crashes, referenceOnce: true},
	"varies":        {varies: true},
	"varying-row":   {varies: true, steps: columns + "a row STRLEN\noptions=1 type=string\nSTRLEN k\n----\n* :5\n\n", adjust: addRows},
	"unstable-case": {varies: true, adjust: func(_ *gate.Suite, _ *gate.Run, c *scenario.Case) { c.Header.Recorded = "" }},

	"after-old-crash":  {steps: earlier + strlen, reference: crashes, target: crashes},
	"inherited-unsafe": {steps: earlier + strlen, reference: crashes, target: crashes, header: "compare: none\n"},
	"both-time-out":    {site: "DBSIZE", steps: "wait a within=10s\nDBSIZE\n----\n:0\n\n"},
	"fixed":            {reference: map[string]string{"STRLEN k": ratetest.Crash + "old"}},
	"after-fixed":      {steps: earlier + strlen, reference: crashes},
	"rare":             {once: true},
	"after-rare":       {site: ofSnapshot, target: map[string]string{"CLUSTER SLOTS": ratetest.Silence}, targetOnce: true},

	"fatal-query": {site: ofSnapshot, adjust: func(s *gate.Suite, _ *gate.Run, _ *scenario.Case) {
		s.Probed.Fatal, s.Probed.Missing = client.NoRole, client.NoRole
	}},
	"accepted-lack": {header: "needs: data\n", baseline: current + "ok | lacks " + feature.Data.Title() + " | later", adjust: func(s *gate.Suite, _ *gate.Run, _ *scenario.Case) {
		s.Probed.Lacks = feature.Data
	}},
	"both-lack": {header: "needs: data\n", adjust: func(s *gate.Suite, _ *gate.Run, _ *scenario.Case) {
		if s.Probed.Lacks = feature.Data; s.Probed.Reference != nil {
			s.Probed.Reference.Lacks = feature.Data
		}
	}},
	"reference-bug": {name: crashesRedis()},
	"unrecorded":    {adjust: func(_ *gate.Suite, _ *gate.Run, c *scenario.Case) { c.Unrecorded = "none" }},
	"inconsistent":  {adjust: func(_ *gate.Suite, _ *gate.Run, c *scenario.Case) { c.Unrecorded, c.Inconsistent = "none", true }},
	"override":      {adjust: func(_ *gate.Suite, _ *gate.Run, c *scenario.Case) { c.Overrides = map[int]string{2: "varies"} }},
	"unavailable":   {steps: "pause a\n----\nok\n\nresume a\n----\nok\n\n" + strlen},
	"skipped":       {baseline: current + "skip | faulty | later"},
	"too-slow": {
		header: "deadline: 2m\n", steps: "hold a within=40s\nSTRLEN k\n----\n:5\n\n",
		adjust: func(_ *gate.Suite, r *gate.Run, _ *scenario.Case) { r.SkipSlow = true },
	},
	"built-in-baseline": {site: ofSnapshot, list: "valkey-9.1"},
	"old-baseline":      {site: ofSnapshot, baseline: "ok | wording | ours"},
	"no-live-reference": {site: ofSnapshot},
	"other-set-up":      {site: ofSnapshot, adjust: func(s *gate.Suite, _ *gate.Run, _ *scenario.Case) { s.Probed.Lacks = feature.Bus }},
	"running-timer": {
		steps:  "a EXPIRE k 5\n----\n+OK\n\nwait a within=1s\nSTRLEN k x\n----\n-ERR old words\n\n" + strlen,
		target: newWords, baseline: current + "ok | wording | ours",
	},
	"end-entry": {steps: invalidCall + strlen, reference: oldWords, target: newWords, baseline: current + "end | wording | ours"},

	"defended":       {site: view, steps: viewStep, reference: viewed, target: defended, mode: verdict.Hardened},
	"when-defended":  {site: ofSnapshot, steps: viewStep, reference: viewed, target: defended, mode: verdict.Hardened},
	"after-defended": {steps: viewStep + strlen, reference: viewed, target: defended, mode: verdict.Hardened},
	"fixed-answer": {
		builtIn: "keys/msetex_in_two_slots", answers: "valkey-9.1", site: twoSlots,
		reference: map[string]string{twoSlots: ":1", "MSET a 1 b 2": crossSlot}, target: map[string]string{twoSlots: crossSlot, "MSET a 1 b 2": crossSlot},
	},
	"scratch-keys": {site: ofSnapshot, steps: columns + strlen},
	"held-row":     {site: "ACL GENPASS", steps: columns + "a row ACL GENPASS\n----\n* (held)\n\n"},
	"denied": {
		site: "ROLE", from: denyRole, steps: accepted(denyRole), reference: map[string]string{"ROLE": noPerm}, target: map[string]string{"ROLE": noPerm},
	},
	"denied-ping":         {site: "ROLE", from: addUser, steps: accepted(addUser), reply: roleWith, reference: refusesPing, target: refusesPing},
	"target-denies":       {site: "ROLE", from: addUser, steps: accepted(addUser), reply: roleWith, target: refusesPing},
	"denies-recorded":     {site: "ROLE", from: addUser, steps: accepted(addUser), reply: roleWith, target: refusesPing},
	"always-broken":       {reference: portZero, target: portZero, adjust: breaksPort},
	"after-always-broken": {site: "ROLE", from: "STRLEN k", reply: roleWith, reference: portZero, target: portZero, adjust: breaksPort},
	"accepted-invariant":  {site: "ROLE", reply: roleWith, target: portZero, baseline: current + "ok | invariant " + portCause + " | no bus yet"},
	"timed-counter": {
		site: "CLUSTER INFO", from: publish, reply: publishCounter, steps: accepted("CONFIG SET cluster-link-sendbuf-limit 1048576") + accepted(publish),
	},
}

func TestExcuses(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	Cross(t, Cases, scenes, runCase)
}

// build returns the scripts of a build's servers, which have one key. fault is at the scene's site.
func (s scene) build(further map[string]string, furtherOnce bool, fault Fault, seed uint64) func() ratetest.Script {
	var starts atomic.Uint64
	var faulty, withFurther atomic.Pointer[rand.Rand] // the first servers to which each has applied
	return func() ratetest.Script {
		random, expiry, asked := rand.New(rand.NewPCG(seed, starts.Add(1))), 1800000000, false
		isFirst := func(first *atomic.Pointer[rand.Rand]) bool {
			return first.CompareAndSwap(nil, random) || first.Load() == random
		}
		begun := s.from == ""
		return func(line string) string {
			if begun = begun || line == s.from; !begun {
				return ""
			}
			var strikes Fault
			if line == s.site {
				if (!s.once || isFirst(&faulty)) && (!s.oneReply || !asked) {
					strikes = fault
				}
				asked = true
			}
			number := int64(5)
			if s.varies {
				number = random.Int64N(1 << 30)
			}
			switch number = strikes.Number(number, random.Int64()); strikes {
			case Error:
				return ErrorReply
			case LostReply:
				return ratetest.Silence
			case Crash:
				return ratetest.Crash + "new"
			case Hang:
				return ratetest.Hang
			case LostExpiry:
				expiry = -1
			}
			switch hasNumber := strikes == WrongValue || strikes == VaryingValue; {
			case further[line] != "" && !hasNumber && (!furtherOnce || isFirst(&withFurther)):
				return further[line]
			case line == "EXPIRETIME k":
				return fmt.Sprint(":", expiry)
			case line == ofSnapshot:
				return ratetest.Bulk(fmt.Sprintf("blocked_clients:%d\r\n", number-5))
			case line == s.site && s.reply != nil:
				return s.reply(number)
			case line == s.site || line == "STRLEN k" || line == "GAINED k":
				return fmt.Sprint(":", number)
			}
			return ""
		}
	}
}

// open returns a suite whose servers lack nothing.
func open(g *gate.Gate, kind refkind.Kind, sides ratetest.Sides) *gate.Suite {
	suite := g.On(sides.Target)
	suite.Pace, suite.Probed = 1, &runner.Probed{Accept: g.Baseline.AcceptCause}
	if kind.IsLive() {
		suite.Oracle, suite.Reference = sides.Reference, sides.Reference.Identity()
	}
	if suite.Pair = kind == refkind.OtherBuild; suite.Pair {
		suite.Probed.Reference = new(runner.Probed)
	}
	return suite
}

// runCase adds a case without a fault, because a run that skips every case does not pass.
func runCase(t *testing.T, s scene, kind refkind.Kind, fault Fault) (r Result) {
	t.Helper()
	const node, expiry = "recorded: redis 8.6.3\n\nnode a\n----\nok\n\n", "a EXPIRETIME k\n----\n:1800000000\n"
	s.site = cmp.Or(s.site, "STRLEN k")
	c := casetest.Parse(t, cmp.Or(s.name, "faulty")+".case", casetest.RedirectHeader+s.header+node+cmp.Or(s.steps, strlen)+expiry)
	if s.builtIn != "" {
		c = casetest.Parse(t, s.builtIn+".case", string(setuptest.Read(t, filepath.Join("../../cases", s.builtIn+".case"))))
	}
	healthy := casetest.Parse(t, "healthy.case", casetest.RedirectHeader+node+"a PING\n----\n+PONG\n")
	options := gate.Options{New: kind == refkind.OtherBuild, AllowAdditions: true, Retries: gate.DefaultRetries, Mode: s.mode}
	if s.baseline != "" {
		options.Baselines = []string{filepath.Join(t.TempDir(), "baseline.txt")}
		setuptest.Write(t, options.Baselines[0], s.baseline+"\n")
	}
	if s.list != "" {
		options.Baselines = append(options.Baselines, s.list)
	}
	g, err := gate.New(options)
	if err != nil {
		t.Fatal(err)
	}
	reference, target := s.build(s.reference, s.referenceOnce, "", 1), s.build(s.target, s.targetOnce, fault, 2)
	ratetest.OnScriptedServers(t, reference, target, func(ctx context.Context, _ *testing.T, sides ratetest.Sides) {
		suite, run := open(g, kind, sides), gate.Run{Seed: 1, Parallel: 1}
		if s.answers != "" {
			set, err := witness.Open(s.answers)
			if err != nil {
				t.Fatal(err)
			}
			recorded := c.Header.Recorded
			c = set.Lay(c)
			c.Header.Recorded = recorded // the judge finds the release with the fix by this name
			g.Baseline.Against(oracle.ParseShort(set.Server))
		}
		if s.adjust != nil {
			s.adjust(suite, &run, c)
		}
		cases := []*scenario.Case{c, healthy}
		if s.site == ofSnapshot { // the other case would have the fault too
			cases = cases[:1]
		}
		var report strings.Builder
		for i := range cases { // a suite that holds back a second case would stop the clock of synctest
			res := suite.Run(ctx, cases[i:i+1], run).Results[0]
			r.Merge(res.Counts())
			fmt.Fprintf(&report, "%s: %s: %s\n", res.Case, res.Verdict, res.Cause)
		}
		r.ExitCode, r.Report = r.RunExitCode(options.Policy()), report.String()
	})
	return r
}
