package register

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
)

// Input is what servers are given: a case, a trace, a schedule or a probe.
type Input struct {
	// Name is the same for all runs of the input. It is empty if the input is not known, as for a server that outlives its episode.
	Name string
	// Probe is set if the harness has generated the input to find out what a server can do.
	Probe bool
	// HangNeedsRerun is set if a busy machine is enough to make a server hang on this input.
	HangNeedsRerun bool
	// Repeat runs the input on new servers of one build. It may be nil.
	Repeat func(context.Context, oracle.Driver)
	// File returns the name and the text of a file that replays it. It may be nil.
	File func() (name string, text []byte)
	// Claimed reports whether its engine is still at work, and will ask for [Register.Unruled] itself. It may be nil.
	Claimed func() bool

	// settings has the transport and the time limits with which it first ran.
	settings context.Context
}

// Run is one run of an input.
type Run struct {
	input *Input
	// outer is the run that this one is a part of, or nil.
	outer *Run
	step  atomic.Int64

	mu       sync.Mutex
	failures map[*Build][]failure.Signature
}

// scope says whom the failures of the servers that start in a context belong to. It travels in the context because [oracle.Driver].Start has
// no argument for it.
type scope struct {
	run     *Run        // nil outside any run
	claimed func() bool // nil unless [WithClaim] has set it
}

type scopeKey struct{}

func scopeOf(ctx context.Context) scope {
	s, _ := ctx.Value(scopeKey{}).(scope)
	return s
}

func (s scope) enter(ctx context.Context) context.Context {
	return context.WithValue(ctx, scopeKey{}, s)
}

// WithClaim returns a context that sets [Input].Claimed for all inputs that begin in it.
func WithClaim(ctx context.Context, claimed func() bool) context.Context {
	s := scopeOf(ctx)
	s.claimed = claimed
	return s.enter(ctx)
}

// Begin returns the context for one run of an input. The failures of the servers that are started in it belong to that input.
func Begin(ctx context.Context, in Input) context.Context {
	in.settings = context.WithoutCancel(ctx)
	s := scopeOf(ctx)
	if s.claimed != nil {
		in.Claimed = s.claimed
	}
	s.run = &Run{input: &in, outer: s.run}
	return s.enter(ctx)
}

// Probing is [Begin] for a probe, which repeat runs again.
func Probing(ctx context.Context, name string, repeat func(context.Context, oracle.Driver)) context.Context {
	return Begin(ctx, Input{Name: name, Probe: true, Repeat: repeat})
}

// runIn returns the run of a context. Without one, it returns a run whose input only starts and stops a server.
func runIn(ctx context.Context) *Run {
	if run := scopeOf(ctx).run; run != nil {
		return run
	}
	return runIn(Begin(ctx, Input{Repeat: onlyStart}))
}

// At notes the step that the run of a context has reached.
func At(ctx context.Context, step int) { runIn(ctx).step.Store(int64(step)) }

// note adds a failure to the run and to its outer runs, and reports whether it is new to this run.
func (r *Run) note(b *Build, s failure.Signature) bool {
	if r.outer != nil {
		r.outer.note(b, s)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.failures[b], s.SamePlace) {
		return false
	}
	if r.failures == nil {
		r.failures = map[*Build][]failure.Signature{}
	}
	r.failures[b] = append(r.failures[b], s)
	return true
}

// Again repeats the input on a watched driver, and returns the failures of its servers.
func (in *Input) Again(ctx context.Context, d oracle.Driver) []failure.Signature {
	if in.Repeat == nil { // only an earlier process has run it
		in = runIn(Begin(ctx, Input{Repeat: onlyStart})).input
	}
	own, cancel := context.WithCancel(Begin(in.settings, *in))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	in.Repeat(own, d)
	run := runIn(own)
	run.mu.Lock()
	defer run.mu.Unlock()
	return slices.Clone(run.failures[BuildOf(d)])
}

// TryStart is the probe of whether a server starts with some directives. It records a refusal or a hang too, because a probe that leaves
// those directives out would otherwise hide it.
func TryStart(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) error {
	var settings []string
	for _, directive := range spec.Directives {
		settings = append(settings, strings.TrimSpace(directive[0]+" "+directive[1]))
	}
	with := strings.Join(settings, ", ")
	ctx = Probing(ctx, "a start with "+with, func(ctx context.Context, d oracle.Driver) { _ = TryStart(ctx, d, spec) })
	err := startAndStop(ctx, d, spec)
	if exit, exited := errors.AsType[*oracle.ExitError](err); exited && !exit.Failed() {
		BuildOf(d).Add(ctx, failure.Refusal(with), exit.Log)
	} else if neverGotReady(err) && ctx.Err() == nil {
		BuildOf(d).Add(ctx, failure.Refusal(with), err.Error())
	}
	return err
}

// firstStart names the servers that a driver starts while it is opened.
const firstStart = "its first start"

// AddFailedStart records the crash or the hang of the server that a driver starts while it is opened, if err is one.
func (b *Build) AddFailedStart(ctx context.Context, err error) {
	ctx = Probing(ctx, firstStart, onlyStart)
	if exit, exited := errors.AsType[*oracle.ExitError](err); exited && exit.Failed() {
		b.Add(ctx, failure.Exit(exit), exit.Error())
	} else if errors.Is(err, oracle.ErrSilent) && ctx.Err() == nil {
		b.Add(ctx, failure.Hang, err.Error())
	}
}

func neverGotReady(err error) bool {
	failed, ok := errors.AsType[*oracle.StartError](err)
	return ok && failed.OfServer() && errors.Is(failed.Cause, context.DeadlineExceeded)
}

func startAndStop(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) error {
	n, err := d.Start(ctx, spec)
	if err == nil {
		_ = n.Stop() // the driver's Close reports leftover servers
	}
	return err
}
