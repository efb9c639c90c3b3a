//go:build slow

package chaintest

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/tests/faulty"
)

// chain is all that a seed decides.
type chain struct {
	Seed      uint64
	Engine    engine
	Reference reference
	Fault     faulty.Fault
	// Shared gives the reference the fault too.
	Shared bool
	// Bugs makes the chain one of nights with --bugs. Any other ends with a merge.
	Bugs bool
	// Earlier begins the chain with the same job on servers that have no fault yet.
	Earlier  bool
	Shards   int
	Parallel int
	// Stop and Damage happen to the shard with the number Victim. A stop that waits for a failure hits the first shard that has one.
	Victim   int
	Stop     stop
	Damage   damage
	Reaction reaction
	// ListsDirs names each directory to merge, and not the one that contains them.
	ListsDirs bool
	// OtherSettings adds a later job to the merge, which has other settings, and in which the servers have no fault.
	OtherSettings bool
	// Loops is how many busy loops compete for the processors with the job that has the fault.
	Loops int
}

// reference is a kind of reference.
type reference string

const (
	none     reference = "none"
	recorded reference = "recorded"
	trusted  reference = "trusted"
	build    reference = "another build"
)

// engine is a command that tests a server.
type engine struct {
	Command string
	// needsTime is set if even one episode is too long, so that --max-time has to end it.
	needsTime  bool
	references []reference
	effects    []faulty.Effect
	triggers   []trigger
	// requests is about how many the target gets.
	requests int64
}

func (e engine) String() string { return e.Command }

func (e engine) isRun() bool { return strings.HasPrefix(e.Command, "run") }

func (e engine) has(fuzzer string) bool { return strings.Contains(e.Command, fuzzer) }

// trigger is a text that sets a fault off, and about how often an engine sends it.
type trigger struct {
	text  string
	times int64
}

func command(name string, times int64) trigger { return trigger{"\r\n" + name + "\r\n", times} }

var (
	alone = []reference{none, none, trusted, build}
	live  = []reference{trusted, build}

	fatal      = []faulty.Effect{faulty.Crashing, faulty.Crashing, faulty.Crashing, faulty.Crashing, faulty.Hanging}
	ofReplies  = append(slices.Clone(fatal), faulty.Garbling)
	ofCases    = append(slices.Clone(fatal), faulty.Contradicting)
	ofAnything = append(slices.Clone(ofReplies), faulty.Contradicting, faulty.Contradicting)

	inCases   = []trigger{{marker, 3}, {marker, 3}, command("PING", 10), command("SET", 3)}
	inTraffic = []trigger{command("SET", 10), command("PING", 30), command("INFO", 30)}
	inStreams = []trigger{command("APPEND", 10), command("INCRBY", 10), command("SET", 60)}
	inPackets = []trigger{{"RCmb", 100}, command("PING", 50)}
)

// engines has a weight for each engine. The cheap ones are the frequent ones.
var engines = []weighted[engine]{
	{24, engine{"run cases/a.case cases/b.case cases/c.case cases/d.case", false, []reference{recorded, recorded, trusted, build}, ofAnything, inCases, 150}},
	{8, engine{"fuzz swarm", false, alone, ofReplies, inTraffic, 500}},
	{3, engine{"fuzz commands --only string", false, live, ofReplies, inStreams, 600}},
	{2, engine{"fuzz cases", true, live, ofCases, inTraffic, 800}},
	{3, engine{"fuzz garbage", true, []reference{none, none, build}, fatal, inPackets, 300}},
	{1, engine{"fuzz bus", true, alone, fatal, inPackets, 300}},
	{1, engine{"fuzz sweep", true, live, ofCases, inTraffic, 300}},
	{1, engine{"fuzz cluster --replicas 0 --faults none", false, []reference{none}, fatal, inTraffic, 500}},
	{2, engine{"fuzz --fuzzers swarm,commands", true, live, fatal, inTraffic, 1000}},
}

// stop says how a step is stopped, and when.
type stop struct {
	By means
	At event
	// N is the number of requests for atRequest, and for byTime the limit, in percent of the time that one case takes with its probes.
	N int64
}

func (s stop) waitsForFailure() bool { return s.At == atFailure || s.At == afterFailure }

type means string

const (
	notStopped  means = ""
	byTime      means = "--max-time"
	byInterrupt means = "SIGINT"
	byTerminate means = "SIGTERM"
	byKill      means = "SIGKILL"
)

type event string

const (
	atOutput     event = "the first output"
	atRequest    event = "a request"
	atFailure    event = "the first line of the witness"
	afterFailure event = "the first failure that slotdiff has had time to note"
)

// damage is what happens to one file.
type damage struct {
	How harm
	// Pick chooses the file among those that there are.
	Pick uint32
}

type harm string

const (
	unharmed    harm = ""
	deleted     harm = "delete"
	emptied     harm = "empty"
	halved      harm = "cut in half"
	overwritten harm = "overwrite"
)

// reaction is what the user does about a step that has not finished.
type reaction string

const (
	followsAdvice reaction = "follows the advice"
	repeatsJob    reaction = "repeats the job"
	goesOn        reaction = "goes on"
)

func draw(seed uint64) chain {
	r := rand.New(rand.NewPCG(seed, 0))
	c := chain{Seed: seed, Engine: byWeight(r, engines)}
	c.Reference = oneOf(r, c.Engine.references...)
	c.Fault = drawFault(r, c.Engine)
	c.Shared = slices.Contains(live, c.Reference) && r.IntN(10) == 0
	c.Bugs = !c.Engine.isRun() && r.IntN(5) < 2
	c.Earlier = r.IntN(4) == 0
	c.Shards = oneOf(r, 1, 1, 2)
	c.Parallel = oneOf(r, 1, 1, 2)
	c.Victim = 1 + r.IntN(c.Shards)
	c.Stop = drawStop(r, c)
	if r.IntN(4) == 0 {
		c.Damage = damage{oneOf(r, deleted, deleted, emptied, halved, overwritten), r.Uint32()}
	}
	c.Reaction = oneOf(r, followsAdvice, followsAdvice, repeatsJob, goesOn)
	c.ListsDirs = r.IntN(2) == 0
	if c.Fault.Effect == faulty.Crashing {
		c.Fault.End = oneOf(r, faulty.Ends...)
	}
	c.OtherSettings = !c.Bugs && r.IntN(4) == 0
	if r.IntN(10) == 0 {
		c.Loops = 8
	}
	return c
}

func drawFault(r *rand.Rand, e engine) faulty.Fault {
	if r.IntN(8) == 0 {
		return faulty.Fault{}
	}
	f := faulty.Fault{Effect: oneOf(r, e.effects...)}
	t := oneOf(r, e.triggers...)
	if r.IntN(3) == 0 {
		t = trigger{"", e.requests}
	}
	f.Trigger, f.First = t.text, upTo(r, t.times)
	rare := 2*t.times + r.Int64N(2*t.times)
	f.Every = oneOf(r, 0, 0, 0, rare, 1)
	if f.Effect == faulty.Hanging && f.Every == 1 && t.text != marker {
		f.Every = rare // each of the many hangs would take its whole limit
	}
	return f
}

func drawStop(r *rand.Rand, c chain) stop {
	by := oneOf(r, notStopped, notStopped, byTime, byInterrupt, byTerminate, byKill, byKill, byKill)
	switch {
	case by == notStopped:
		return stop{}
	case by == byTime:
		return stop{By: by, N: 30 + r.Int64N(200)}
	case c.Fault.Effect == "" || r.IntN(4) == 0:
		return stop{by, oneOf(r, atOutput, atRequest, atRequest), upTo(r, c.Engine.requests)}
	}
	return stop{By: by, At: oneOf(r, atFailure, afterFailure, afterFailure, afterFailure)}
}

// upTo returns a number from 1 to n. It favors small ones, which fall into probes and set-up.
func upTo(r *rand.Rand, n int64) int64 { return 1 + int64(float64(n)*math.Pow(r.Float64(), 1.5)) }

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

type weighted[T any] struct {
	weight int
	value  T
}

func byWeight[T any](r *rand.Rand, choices []weighted[T]) T {
	var all []T
	for _, c := range choices {
		all = append(all, slices.Repeat([]T{c.value}, c.weight)...)
	}
	return oneOf(r, all...)
}
