package reach

import (
	"slices"
	"strings"
	"sync"
)

const (
	// maxAttempts is how many episodes may try a pair without covering it. Some commands cannot succeed in some states, or at all.
	maxAttempts = 4
	// A cause counts as leading to a state if at least one in usualOneIn of the queries after it reports that state.
	usualOneIn = 3
)

// Ledger records which (state, action) pairs a campaign has covered, and learns which causes lead to which states. It is safe for concurrent use.
type Ledger struct {
	// actions has the tokens of the commands and events that can be drawn.
	actions map[string]bool

	mu       sync.Mutex
	met      map[pair]bool
	attempts map[pair]int
	// looks counts the state queries after each cause, and states how many of them have reported each state.
	looks  map[string]int
	states map[string]map[string]int
}

// NewLedger returns an empty ledger for the tokens of some commands and events.
func NewLedger(actions []string) *Ledger {
	l := &Ledger{
		actions: map[string]bool{}, met: map[pair]bool{}, attempts: map[pair]int{}, looks: map[string]int{}, states: map[string]map[string]int{},
	}
	for _, action := range actions {
		l.actions[action] = true
	}
	return l
}

// Add enters an episode, and returns its coverage tokens. Of its pairs, only the new ones have a token.
func (l *Ledger) Add(e *Episode) (tokens []string) {
	for token := range e.tokens {
		if l.actions[token] || !strings.HasPrefix(token, "command:") {
			tokens = append(tokens, token)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for p, met := range e.pairs {
		l.attempts[p]++
		if met && !l.met[p] && l.actions[p.action] {
			l.met[p] = true
			tokens = append(tokens, "pair:"+p.state+" "+p.action)
		}
	}
	for _, seen := range e.looks {
		if l.looks[seen.cause] == 0 {
			l.states[seen.cause] = map[string]int{}
		}
		l.looks[seen.cause]++
		for _, state := range seen.states {
			l.states[seen.cause][state]++
		}
	}
	return tokens
}

// Unmet returns the indexes of the actions that are not yet covered in one of the states that causes usually lead to.
func (l *Ledger) Unmet(causes, actions []string) (indexes []int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var usual []string
	for _, cause := range causes {
		for state, n := range l.states[cause] {
			if n*usualOneIn >= l.looks[cause] {
				usual = append(usual, state)
			}
		}
	}
	for i, action := range actions {
		if slices.ContainsFunc(usual, func(state string) bool { return l.isOpen(pair{state, action}) }) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func (l *Ledger) isOpen(p pair) bool { return !l.met[p] && l.attempts[p] < maxAttempts }
