package policy

import (
	"fmt"

	"github.com/slotdiff/slotdiff/internal/fallback"
	"github.com/slotdiff/slotdiff/node/cluster"
)

// Reason codes of the contract.
const (
	ReasonNotAllowlisted  = "cluster.hardened_nonallowlisted_rejected"
	ReasonBudgetExhausted = "cluster.hardened_budget_exhausted_failclosed"
)

// When the defences end for good.
const (
	// FallbackAt is how likely S2 must be.
	FallbackAt = fallback.UnsafeAt
	// BreachAt is the share of the inputs of a window that were defended against and did something unsafe all the same.
	BreachAt = fallback.BreachAt
	// Breaches is how many windows in a row must have had that share.
	Breaches = fallback.Breaches
)

// Config is what [New] needs. Its zero value is strict mode.
type Config struct {
	Hardened bool
	// Budget is how many inputs each class may be used for; 0: DefaultBudget.
	Budget int
	// Window is how many inputs that were defended against make a window; 0: DefaultWindow.
	Window int
	// Record is given every decision of hardened mode, nil: nobody is. There are never many: budgets bound them.
	Record func(*Record)
}

// Defaults of [Config].
const (
	DefaultBudget = 1000
	DefaultWindow = 100
)

// Policy decides for one node. It is owned by one goroutine at a time.
type Policy struct {
	cfg       Config
	left      [classes]int
	exhausted [classes]bool // and said so
	off       string
	window    Window
	breached  int // windows in a row until now
	seq       uint64
}

// Window counts inputs that were defended against.
type Window struct {
	Number   int `json:"number"`   // from 1
	Defended int `json:"defended"` // so far
	Missed   int `json:"missed"`   // of these, did something unsafe all the same
}

// Breached reports whether too many were missed.
func (w Window) Breached() bool {
	return w.Missed > 0 && float64(w.Missed) >= BreachAt*float64(w.Defended)
}

// New makes the policy of a node.
func New(cfg Config) *Policy {
	if cfg.Budget == 0 {
		cfg.Budget = DefaultBudget
	}
	if cfg.Window == 0 {
		cfg.Window = DefaultWindow
	}
	p := &Policy{cfg: cfg, window: Window{Number: 1}}
	for c := range p.left {
		p.left[c] = cfg.Budget
	}
	return p
}

// Hardened reports whether the node is in hardened mode and still defends itself.
func (p *Policy) Hardened() bool { return p.cfg.Hardened && p.off == "" }

// Off says why the defences of hardened mode have ended; "": they have not, or never were there.
func (p *Policy) Off() string { return p.off }

// End ends the defences for good, for a reason that the policy cannot know.
func (p *Policy) End(why string) {
	if p.Hardened() {
		p.off = why
	}
}

// Decide implements [cluster.Config].Decide.
func (p *Policy) Decide(s *cluster.Suspect) cluster.Response {
	if !p.Hardened() {
		return strict(s)
	}
	r := p.weigh(s)
	response := cluster.Defend
	switch r.action {
	case A0:
		response = cluster.Allow
	case A1:
		response = p.defend(r)
		if response != cluster.Defend {
			response = strict(s)
		}
	case A2:
		response = cluster.Refuse
		if r.classes[None] {
			r.ReasonCode = ReasonNotAllowlisted
		}
	}
	if s.Late {
		p.window.Missed++
	}
	r.Window = p.window
	p.fallBack(r)
	p.record(r)
	return response
}

// Observe weighs a sign of drift. The node's reply is that of strict mode in any case, so all that can follow is the end of the defences.
func (p *Policy) Observe(now cluster.Time, d cluster.Drift) {
	if !p.Hardened() {
		return
	}
	r := &Record{Time: now, Unsafe: []string{string(d)}, Window: p.window, suspect: &cluster.Suspect{}}
	r.weigh([]Evidence{drifts[d]})
	p.fallBack(r)
	p.record(r)
}

// strict does what Redis does as long as that goes on.
func strict(s *cluster.Suspect) cluster.Response {
	if s.Unsafe.Survived() {
		return cluster.Allow
	}
	return cluster.Refuse
}

// weigh begins the record of a decision with what is believed of an input, and the action of the least expected loss.
func (p *Policy) weigh(s *cluster.Suspect) *Record {
	r := &Record{Time: s.Now, Late: s.Late, suspect: s}
	var seen []Evidence
	for u := range s.Unsafe.All() {
		rule := rules[u]
		seen = append(seen, rule.evidence)
		r.classes[rule.class] = true
	}
	r.weigh(seen)
	return r
}

// weigh fills in the posterior of the evidence, and the action of the least expected loss.
func (r *Record) weigh(seen []Evidence) {
	r.evidence = seen
	r.Posterior = Posterior(seen...)
	r.ExpectedLoss = r.Posterior.Expected()
	r.action = r.Posterior.Choose()
}

// defend takes a defence from the budget of its class, or says why that is not to be had.
func (p *Policy) defend(r *Record) cluster.Response {
	if r.classes[None] {
		r.action, r.ReasonCode = A2, ReasonNotAllowlisted
		return cluster.Refuse
	}
	for c, used := range r.classes {
		if used && p.left[c] == 0 {
			r.action, r.ReasonCode = A2, ReasonBudgetExhausted
			r.silent, p.exhausted[c] = p.exhausted[c], true
			return cluster.Refuse
		}
	}
	for c, used := range r.classes {
		if used {
			p.left[c]--
			r.BudgetLeft = p.left[c]
		}
	}
	p.window.Defended++
	return cluster.Defend
}

// fallBack ends the defences if it is time, and closes a window that is full.
func (p *Policy) fallBack(r *Record) {
	if b := r.Posterior[S2]; b >= FallbackAt {
		p.off = fmt.Sprintf("P(S2|e) is %.2f", b)
	}
	if p.window.Defended >= p.cfg.Window {
		if p.window.Breached() {
			p.breached++
		} else {
			p.breached = 0
		}
		if p.breached >= Breaches && p.off == "" {
			p.off = fmt.Sprintf("%d windows in a row were breached", p.breached)
		}
		p.window = Window{Number: p.window.Number + 1}
	}
	r.Fallback = p.off
}
