package quirks

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
)

// Bug returns the quirk as a case header names it.
func (q *Quirk) Bug() scenario.RedisBug {
	return scenario.RedisBug{Name: q.Name, Effect: q.Effect, Version: q.Version}
}

// Cases returns the cases of the unsafe profile: each quirk's reproducer, made to run on the target alone.
func (l *List) Cases() ([]*scenario.Case, error) {
	var cases []*scenario.Case
	for _, q := range l.quirks {
		file := strings.ReplaceAll(q.Name, "-", "_") + scenario.Ext
		text, err := fixtures.Findings.ReadFile("findings/" + file)
		if err != nil {
			return nil, fmt.Errorf("the case of %s: %w", q.Name, err)
		}
		c, err := scenario.Parse(profile.Unsafe+"/"+file, text)
		if err != nil {
			return nil, err
		}
		c.Header.TargetOnly, c.Header.RedisBug = true, q.Bug()
		if c, err = scenario.Parse(c.Path, scenario.Format(c)); err != nil { // the lines have moved
			return nil, err
		}
		cases = append(cases, c)
	}
	return cases, nil
}

// HeldBy returns the terms of the hold that keeps a case from being sent, or "".
func (l *List) HeldBy(c *scenario.Case) string {
	if !l.Holds() {
		return ""
	}
	for _, q := range l.holds {
		if q.bug != "" && q.bug == c.Header.RedisBug.Name {
			return q.Name
		}
	}
	for in := range Inputs(c) {
		if q := l.MatchHold(in); q != nil {
			return q.Name
		}
	}
	return ""
}
