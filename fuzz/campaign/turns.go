package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Combined is the engine's name in the summary of several that have taken turns.
const Combined = "all"

// enginesDir, in the directory of a combined campaign, has a folder with the campaign of each engine.
const enginesDir = "engines"

// UnsuitedError says why an engine cannot test the target. If several take turns, the others get its time.
type UnsuitedError string

func (e UnsuitedError) Error() string { return string(e) }

// TakeTurn runs one engine's campaign, as [Run] does. Of opts, it takes Turn, Seed, Shard, Duration, Dir and Resume.
type TakeTurn func(ctx context.Context, engine string, opts Options) (*Summary, error)

// Share is the part that one engine has had in a combined campaign.
type Share struct {
	Engine   string `json:"engine"`
	TookMS   int64  `json:"took_ms"`
	Episodes uint64 `json:"episodes"`
	// LeftOut says why the engine did not run, and Incomplete why its campaign proves nothing. Both are usually empty.
	LeftOut    string `json:"left_out,omitempty"`
	Incomplete string `json:"incomplete,omitempty"`
}

// participant is an engine that takes turns.
type participant struct {
	name string
	// last is the summary of all its turns so far, or nil.
	last *Summary
	// weight ranges from the profile's weight, if its last turn found nothing, to four times that. It is zero once the engine gets no more turns.
	weight  float64
	leftOut string
	// turn is the engine's turn in progress, or nil once its result is collected.
	turn *Turn
}

// RunInTurns shares a campaign's time among engines, by what each is still finding, and writes and prints one summary. Each engine has a campaign
// of its own, which every turn resumes. opts.Execs applies to each engine; if it is set, each gets a single turn.
func RunInTurns(ctx context.Context, engines []string, turn TakeTurn, opts Options) (*Summary, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	dir, all, err := openTurns(engines, &opts)
	if err != nil {
		return nil, err
	}
	if dir, err = opts.Start.use(dir, evidence.Build(&opts.Target)); err != nil {
		return nil, err
	}
	out := newProgress(opts)
	opts.Early = opts.withPrinter() // one printer limits the failures of all engines
	failed := takeTurns(ctx, all, opts, func(ctx context.Context, c *participant, d time.Duration) (*Summary, error) {
		own := opts
		own.Turn, own.Duration, own.Dir, own.Resume = c.turn, d, filepath.Join(dir, enginesDir, c.name), ""
		own.Turn.published = opts.Start.published()
		if c.last != nil {
			own.Resume = filepath.Join(own.Dir, "latest")
		}
		out.turn(c.name)
		return turn(ctx, c.name, own)
	})
	s, err := combine(ctx, dir, all, opts, failed)
	if s == nil {
		return nil, cmp.Or(failed, err)
	}
	return s, errors.Join(failed, err, out.summary(s))
}

// openTurns creates the directory of a combined campaign, or reads the one to resume and takes its seed and shard. Every engine that has
// run in it goes on, so that no finding is lost.
func openTurns(engines []string, opts *Options) (dir string, all []*participant, err error) {
	if opts.Resume == "" || opts.Start.isEmpty() {
		dir, err = opts.Start.newDir(cmp.Or(opts.Dir, DefaultDir), Combined, opts.Now())
	} else if dir, err = filepath.EvalSymlinks(opts.Resume); err == nil {
		var earlier []os.DirEntry
		if earlier, err = os.ReadDir(filepath.Join(dir, enginesDir)); err != nil {
			return "", nil, fmt.Errorf("resume: %s is not a campaign of several fuzzers; name its fuzzer, as in slotdiff fuzz bus --resume", dir)
		}
		if err := fileutil.CheckContained(dir); err != nil {
			return "", nil, fmt.Errorf("resume: %w", err)
		}
		for _, e := range earlier {
			if e.IsDir() && !slices.Contains(engines, e.Name()) {
				engines = append(slices.Clip(engines), e.Name())
			}
		}
		err = pointLatest(dir)
	}
	if err != nil {
		return "", nil, err
	}
	for _, name := range engines {
		c := &participant{name: name, weight: profileOf(name).weight}
		if why := opts.LeftOut[name]; why != "" {
			c.leaveOut(why)
		}
		all = append(all, c)
		_, state, err := readState(filepath.Join(dir, enginesDir, name, "latest"))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return "", nil, err
		}
		opts.Seed, opts.Shard = state.Seed, state.Shard
		c.last = &Summary{Totals: state.Totals, Findings: state.Findings}
	}
	return dir, all, nil
}

// takeTurns runs the engines as a [schedule] says. An engine's error ends only its own turns.
func takeTurns(ctx context.Context, all []*participant, opts Options, run func(context.Context, *participant, time.Duration) (*Summary, error)) (failed error) {
	found := false
	collect := func(within time.Duration, some ...*participant) {
		for _, c := range some {
			if t := c.turn; t != nil && t.finishWithin(within) {
				found = found || t.summary.newFindings() > c.last.newFindings()
				failed = errors.Join(failed, c.note(t.summary, t.err))
				c.turn = nil
			}
		}
	}
	over := func() bool { return ctx.Err() != nil || opts.UntilFinding && found }
	s := newSchedule(all, opts)
	for c, search := range s.turns {
		ready := c.turn == nil
		if !ready {
			began := s.now()
			collect(search, c)
			search -= s.now().Sub(began)
			ready = c.turn == nil && c.weight > 0 && search >= profileOf(c.name).episode
		}
		if ready && !over() {
			c.turn = s.newTurn(c, search)
			c.turn.start(ctx, func(ctx context.Context) (*Summary, error) { return run(ctx, c, search) })
		}
		collect(0, all...)
		if over() {
			break
		}
	}
	collect(never, all...) // the campaign's deadline ends their tasks
	return failed
}

// note records the result of a turn, and returns an error that counts for the campaign.
func (c *participant) note(s *Summary, err error) error {
	switch why, unsuited := errors.AsType[UnsuitedError](err); {
	case unsuited:
		c.leaveOut(string(why))
	case err != nil:
		c.leaveOut("it has ended with an error")
		return err
	case s.Totals.Episodes > s.Totals.Abandoned && s.Totals.Commands+s.Totals.Packets == 0:
		c.leaveOut(s.whyNothing())
	default:
		c.weigh(s)
	}
	return nil
}

func (c *participant) leaveOut(why string) { c.leftOut, c.weight = why, 0 }

// A new finding multiplies an engine's next share by reward, and so does coverage that has grown by fullGrowth. Both are small, so that no
// engine starves.
const (
	reward     = 2
	fullGrowth = 0.1
)

// weigh sets the engine's weight from the result of its last turn.
func (c *participant) weigh(s *Summary) {
	c.weight = reward
	if c.last != nil {
		had := float64(len(c.last.Totals.Tokens))
		growth := max(0, float64(len(s.Totals.Tokens))-had) / max(1, had)
		c.weight = 1 + (reward-1)*min(1, growth/fullGrowth)
	}
	if s.newFindings() > c.last.newFindings() {
		c.weight *= reward
	}
	c.weight *= profileOf(c.name).weight
	c.last = s
}

// newFindings counts the findings that only the target has. s may be nil.
func (s *Summary) newFindings() (n int) {
	if s == nil {
		return 0
	}
	for _, g := range s.Findings {
		if g.Verdict() == verdict.Fail && !g.Ruling.IsInherited() {
			n++
		}
	}
	return n
}

// If an engine compares nothing in the time for ampleEpisodes, a lack of time is not the reason.
const ampleEpisodes = 6

// targetMayObstruct reports whether the target may be why an engine has compared nothing. The campaign is then incomplete, because only the user,
// the machine or the first of two builds may reduce what is compared.
func (s *Summary) targetMayObstruct(engine string) bool {
	t := &s.Totals
	onReference := t.Ruled[outcome.ReferenceLacks]+t.Ruled[outcome.ReferenceStops] > 0 ||
		slices.ContainsFunc(s.Findings, func(g *triage.Finding) bool { return g.Ruling.IsInherited() || g.Kind.OfOracle() })
	switch {
	case s.Unsuited, s.referenceKind() == refkind.OtherBuild && onReference:
		return false
	case t.Episodes == 0:
		return s.took() >= ampleEpisodes*profileOf(engine).episode
	}
	return s.whyNothing() == noSetUp
}

// combine joins the campaigns of the engines in dir. The summary is nil if none has run.
func combine(ctx context.Context, dir string, all []*participant, opts Options, failed error) (*Summary, error) {
	shared := opts.Triage
	reference := register.BuildOf(shared.Oracle)
	const leftOut = "left out: "
	var parts []*part
	var shares []Share
	for _, c := range all {
		p, err := readPart(filepath.Join(dir, enginesDir, c.name, "latest"))
		if errors.Is(err, fs.ErrNotExist) {
			shares = append(shares, Share{Engine: c.name, LeftOut: leftOut + cmp.Or(c.leftOut, "the campaign ended before its turn")})
			continue
		} else if err != nil {
			return nil, err
		}
		parts = append(parts, p)
		share := Share{Engine: c.name, TookMS: p.TookMS, Episodes: p.Totals.Episodes}
		if why := p.whyNothing(); why != "" && !p.targetMayObstruct(c.name) {
			share.LeftOut = leftOut + cmp.Or(c.leftOut, why)
		} else if !p.Unsuited {
			share.Incomplete = p.incomplete()
		}
		shares = append(shares, share)
	}
	if parts == nil {
		return nil, fmt.Errorf("nothing was compared: fuzz %s: %s", shares[0].Engine, shares[0].LeftOut)
	}
	// These are copies of what the engines' own folders have.
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, "findings")), os.RemoveAll(filepath.Join(dir, "corpus"))); err != nil {
		return nil, err
	}
	s, err := join(dir, parts)
	if err != nil {
		return nil, err
	}
	s.Engine, s.Shard, s.Shares, s.Interrupted, s.TookMS = Combined, parts[0].Shard, shares, ctx.Err() != nil, 0
	for _, g := range s.Findings { // the reference may have had the same failure in a later turn
		g.ReferenceFailed = g.ReferenceFailed || reference.Has(g.Signature)
	}
	for _, share := range shares {
		s.TookMS += share.TookMS
	}
	if failed != nil {
		s.Error = failed.Error()
	}
	s.Bugs = shared.Bugs.News()
	s.Outcomes = s.count()
	s.ExitCode = outcome.ExitCode(s.ending())
	return s, opts.Start.finish(s, summariesOf(parts)...)
}
