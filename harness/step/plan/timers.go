package plan

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// shortTimer is a time so short that, on a busy machine, no case can count on finishing its next steps within it. So if a timeout or an expiry has
// less than this left at a wait step, the step is taken to wait for its end.
const shortTimer = time.Second

// markTimers sets [Step.Timer] for each step during which a timeout, pause or expiry of an earlier command may still be running. A timer that
// outlasts the case's deadline does not count, because no step sees its end.
func (p *Plan) markTimers() {
	var line int
	var left time.Duration // what is left of the timer that ends last
	for _, st := range p.c.Steps {
		if left > 0 {
			p.steps[st].Timer = line
		}
		left -= letsPass(st)
		if wait, is := st.Op.(*verb.Wait); is && !wait.Always && left < shortTimer {
			left = 0
		}
		for _, words := range verb.Commands(st.Op) {
			if d := timerOf(verb.Spell(words)); d > max(left, 0) && d <= p.c.Deadline() {
				line, left = st.Step.Line, d
			}
		}
	}
}

// letsPass returns the time that a step spends on purpose: the duration of a hold, or the timeout of a recv that expects nothing.
func letsPass(st *verb.Reading) time.Duration {
	switch op := st.Op.(type) {
	case *verb.Wait:
		if op.Always {
			return op.For
		}
	case *verb.Recv:
		if slices.Contains(st.Step.Original(), verb.Nothing) {
			return op.Within
		}
	}
	return 0
}

// timerOf returns the timeout, pause or relative expiry time that a command names, or zero.
func timerOf(args []string) time.Duration {
	at := func(i int, unit time.Duration) time.Duration {
		if i < 1 || i >= len(args) {
			return 0
		}
		n, _ := strconv.ParseFloat(args[i], 64) // the server refuses anything else
		if !(n > 0 && n < 1e9) {
			return 0
		}
		return time.Duration(n * float64(unit))
	}
	after := func(option string, unit time.Duration) time.Duration {
		if i := slices.IndexFunc(args, func(a string) bool { return strings.EqualFold(a, option) }); i > 0 {
			return at(i+1, unit)
		}
		return 0
	}
	if len(args) == 0 {
		return 0
	}
	switch strings.ToUpper(args[0]) {
	case "BLPOP", "BRPOP", "BLMOVE", "BRPOPLPUSH", "BZPOPMIN", "BZPOPMAX":
		return at(len(args)-1, time.Second)
	case "BLMPOP", "BZMPOP":
		return at(1, time.Second)
	case "WAIT", "WAITAOF":
		return at(len(args)-1, time.Millisecond)
	case "XREAD", "XREADGROUP":
		return after("BLOCK", time.Millisecond)
	case "CLIENT":
		return after("PAUSE", time.Millisecond)
	case "EXPIRE", "HEXPIRE", "SETEX":
		return at(2, time.Second)
	case "PEXPIRE", "HPEXPIRE", "PSETEX":
		return at(2, time.Millisecond)
	case "SET", "GETEX":
		return max(after("EX", time.Second), after("PX", time.Millisecond))
	}
	return 0
}
