package contracttest

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	fuzz "github.com/google/gofuzz"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// property is what must hold for any random input.
type property struct {
	trials int
	try    func(x *trial)
}

// properties are the contract's unit tests.
var properties = map[string]property{
	"U001": {trials: 60, try: routerIsDeterministic},
	"U002": {trials: 150, try: queriesGoToTheirOwner},
	"U003": {trials: 150, try: repliesNameTheOwner},
	"U004": {trials: 150, try: flagsLastAsLongAsTheyShould},
	"U005": {trials: 100, try: nobodyWaitsForALostSlot},
	"U006": {trials: 100, try: dataAndTableAgreeAfterAStart},
	"U007": {trials: 60, try: collisionsEnd},
	"U008": {trials: 60, try: stateFollowsCoverageAndQuorum},
	"U009": {trials: 300, try: malformedPacketsChangeNothing},
	"U010": {trials: 400, try: electionsAreFair},
	"U011": {trials: 2000, try: crossSlotWritesEndAMigration},
	"U012": {trials: 400, try: onlyAllowedDefensesDeviate},
}

// trial is one attempt at a property. given records its random input, and got the output of the code under test. Equal seeds give equal
// records.
type trial struct {
	*rand.Rand
	mode          mode
	fuzz          *fuzz.Fuzzer
	input, output strings.Builder
}

// violation is what a trial panics with when its property does not hold.
type violation string

func newTrial(m mode, number uint64) *trial {
	src := rand.NewPCG(*seed, number)
	return &trial{Rand: rand.New(src), mode: m, fuzz: fuzz.New().RandSource(source{src}).NilChance(0)}
}

// source adapts a trial's random source for gofuzz.
type source struct{ *rand.PCG }

func (s source) Int63() int64 { return int64(s.Uint64() >> 1) }
func (s source) Seed(int64)   { panic("a trial has one seed") }

func (x *trial) given(format string, args ...any) { fmt.Fprintf(&x.input, format+"\n", args...) }
func (x *trial) got(format string, args ...any)   { fmt.Fprintf(&x.output, format+"\n", args...) }

// must ends the trial unless ok.
func (x *trial) must(ok bool, format string, args ...any) {
	if !ok {
		panic(violation(fmt.Sprintf(format, args...)))
	}
}

// no ends the trial if there is an error.
func (x *trial) no(err error) { x.must(err == nil, "%v", err) }

// run tries the property, and describes the violation or returns "".
func (x *trial) run(p *property) (text string) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case violation:
			text = string(r)
		default:
			text = fmt.Sprintf("panic: %v\n%s", r, debug.Stack())
		}
	}()
	p.try(x)
	return ""
}

// unit tests the property of a row and records the result.
func unit(t *testing.T, row *contract.Row, m mode) {
	p := properties[row.Unit]
	l := evidence.Line{
		SuiteID: contract.SuiteUnit, TestOrScenarioID: contract.Full(row.Unit), PacketID: contract.Packet, Mode: string(m), Seed: *seed,
		Outcome: verdict.Pass, ReplayCmd: replayTest(t.Name()), Case: t.Name(), Witness: "a model of the contract",
	}
	start := time.Now()
	input, output := sha256.New(), sha256.New()
	var files []evidence.File
	observed := false
	for i := range p.trials {
		x := newTrial(m, uint64(i))
		text := x.run(&p)
		observed = observed || x.output.Len() > 0
		input.Write([]byte(x.input.String()))
		output.Write([]byte(x.output.String()))
		if text == "" {
			continue
		}
		l.Outcome, l.ReasonCode = verdict.Fail, row.Reason
		text = fmt.Sprintf("trial %d of seed %d: %s\n\ngiven:\n%s\ngot:\n%s", i, *seed, text, &x.input, &x.output)
		files = append(files, evidence.File{Name: row.Unit + "-" + string(m) + ".txt", Data: []byte(text)})
		t.Errorf("%s\n%s\n%s", row.Reason, text, l.ReplayCmd)
		break
	}
	if !observed && l.Outcome == verdict.Pass {
		t.Error("no trial notes an output, so the output digest is the hash of nothing")
	}
	l.InputDigest, l.OutputDigest = hex.EncodeToString(input.Sum(nil)), hex.EncodeToString(output.Sum(nil))
	kept.add(t, l, start, time.Since(start), files)
}
