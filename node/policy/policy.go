package policy

import (
	"cmp"
	"fmt"

	"github.com/slotdiff/slotdiff/internal/fallback"
	"github.com/slotdiff/slotdiff/node/cluster"
)

// Reason codes of the contract.
const (
	ReasonNotAllowlisted  = "cluster.hardened_nonallowlisted_rejected"
	ReasonBudgetExhausted = "cluster.hardened_budget_exhausted_failclosed"
)

// Config configures [New]. The zero Config is strict mode.
type Config struct {
	Hardened bool
	// Budget is the number of inputs for which each class may be used. Zero means DefaultBudget.
	Budget int
	// Window is the number of defended inputs in a window. Zero means DefaultWindow.
	Window int
	// Record, if not nil, receives every decision of hardened mode. The budgets bound their number.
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
	exhausted [classes]bool // the exhaustion has been recorded
	off       string
	window    Window
	breached  int // consecutive breached windows so far
	seq       uint64
}

// Window counts inputs that were defended against.
type Window struct {
	Number   int `json:"number"`   // from 1
	Defended int `json:"defended"` // so far
	Missed   int `json:"missed"`   // defended inputs that still did something unsafe
}

// Breached reports whether too many were missed.
func (w Window) Breached() bool {
	return w.Missed > 0 && float64(w.Missed) >= fallback.BreachAt*float64(w.Defended)
}

// New returns the policy for a node.
func New(cfg Config) *Policy {
	cfg.Budget = cmp.Or(cfg.Budget, DefaultBudget)
	cfg.Window = cmp.Or(cfg.Window, DefaultWindow)
	p := &Policy{cfg: cfg, window: Window{Number: 1}}
	for c := range p.left {
		p.left[c] = cfg.Budget
	}
	return p
}

// Hardened reports whether the node is in hardened mode and its defenses are still on.
func (p *Policy) Hardened() bool { return p.cfg.Hardened && p.off == "" }

// Off returns why the defenses of hardened mode have ended. It returns "" if they have not, and in strict mode.
func (p *Policy) Off() string { return p.off }

// End turns the defenses off permanently, for a reason outside the policy.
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

// Observe evaluates a sign of drift. The node replies as in strict mode regardless, so the only possible effect is to end the defenses.
func (p *Policy) Observe(now cluster.Time, d cluster.Drift) {
	if !p.Hardened() {
		return
	}
	r := &Record{Time: now, Unsafe: []string{string(d)}, Window: p.window, suspect: &cluster.Suspect{}}
	r.weigh([]Evidence{drifts[d]})
	p.fallBack(r)
	p.record(r)
}

// strict proceeds as Redis does if Redis survives the input, and otherwise fails closed.
func strict(s *cluster.Suspect) cluster.Response {
	if s.Unsafe.Survived() {
		return cluster.Allow
	}
	return cluster.Refuse
}

// weigh starts the record of a decision with the input's posterior and the action of least expected loss.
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

// defend charges a defense to the budget of its class, or records why it cannot.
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

// fallBack ends the defenses if a threshold has been reached, and closes a full window.
func (p *Policy) fallBack(r *Record) {
	if b := r.Posterior[S2]; b >= fallback.UnsafeAt {
		p.off = fmt.Sprintf("P(S2|e) is %.2f", b)
	}
	if p.window.Defended >= p.cfg.Window {
		if p.window.Breached() {
			p.breached++
		} else {
			p.breached = 0
		}
		if p.breached >= fallback.Breaches && p.off == "" {
			p.off = fmt.Sprintf("%d windows in a row were breached", p.breached)
		}
		p.window = Window{Number: p.window.Number + 1}
	}
	r.Fallback = p.off
}
