package triage

import "time"

// Steady is the former name of [Group.Reproducible].
//
// Deprecated: use [Group.Reproducible].
func (g *Group) Steady() bool { return g.Reproducible() }

// Plays is the former name of [Triage.Runs].
//
// Deprecated: use [Triage.Runs].
func (t *Triage) Plays() int { return t.Runs() }

// Hurry is the former name of [Triage.LimitReductions].
//
// Deprecated: use [Triage.LimitReductions].
func (t *Triage) Hurry(budget time.Duration) { t.LimitReductions(budget) }
