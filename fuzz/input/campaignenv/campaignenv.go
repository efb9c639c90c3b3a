// Package campaignenv has what a campaign hands down to its engine, as one struct. The struct travels in a context, because the released signatures
// campaign.Run and campaign.Engine.Episode have no other argument that could take it. An option that can be an argument does not belong here.
//
// The package only holds the values. An engine uses them through the functions that each field names. What is fixed for a whole run, such as its
// clock, is in package runenv.
package campaignenv

import (
	"context"
	"sync/atomic"
	"time"
)

// Env is what a campaign hands down to one piece of work, such as an episode. The zero value stands for work outside any campaign, such as a replay.
type Env struct {
	// Turn is the fuzzer's turn in a combined campaign (campaign.SetUp). Source is the fuzzer's end of the triage queue (triage.PauseSearch). Both
	// have the type any, because their real types belong to packages that import campaignenv. Only those packages read them.
	Turn, Source any
	// Overtime is a context that outlasts an episode by a few seconds, so that a failing input can still be tried on the reference
	// (campaign.Overtime).
	Overtime context.Context
	// Deadlines is nil unless the campaign has a duration.
	Deadlines *Deadlines
	// Timer is the innermost timer of work. It is nil if work is not measured (effort.Begin).
	Timer *Timer
}

// Deadlines say when the parts of an episode must end. They count from Start.
type Deadlines struct {
	Start time.Time
	// Shrinking is when an engine must stop shrinking (campaign.ShrinkUntil), and Overtime when [Env].Overtime ends (campaign.Allows).
	Shrinking, Overtime time.Duration
}

// Timer measures one piece of work.
type Timer struct {
	// Sum receives the time in nanoseconds, unless Nested is set because a timer within this one has added its own.
	Sum    *atomic.Int64
	Nested atomic.Bool
}

type key struct{}

// Of returns a copy of the environment of ctx, or the zero value if ctx has none.
func Of(ctx context.Context) Env {
	env, _ := ctx.Value(key{}).(Env)
	return env
}

// With returns a context whose environment is a copy that change has edited. The environment of ctx stays as it is.
func With(ctx context.Context, change func(*Env)) context.Context {
	env := Of(ctx)
	change(&env)
	return context.WithValue(ctx, key{}, env)
}
