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

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// Combined is the engine's name in the summary of several that have taken turns.
const Combined = "all"

// enginesDir, in the directory of a combined campaign, has a folder with the campaign of each engine.
const enginesDir = "engines"

// UnsuitedError says why an engine cannot test the target. If several take turns, the others get its time.
type UnsuitedError string

func (e UnsuitedError) Error() string { return string(e) }

// Turn runs one engine's campaign, as [Run] does. Of opts, it takes Seed, Shard, Duration, Dir and Resume.
type Turn func(ctx context.Context, engine string, opts Options) (*Summary, error)

// Share is the part that one engine has had in a combined campaign.
type Share struct {
	Engine   string `json:"engine"`
	TookMS   int64  `json:"took_ms"`
	Episodes uint64 `json:"episodes"`
	// LeftOut says why the engine did not run, and Incomplete why its campaign proves nothing. Both are usually empty.
	LeftOut    string `json:"left_out,omitempty"`
	Incomplete string `json:"incomplete,omitempty"`
}

// The time is spent in up to maxRounds rounds, in which an engine gets usualTurn or more on average. A turn is not cut shorter, because it
// starts servers and repeats the episodes that the last one did not finish.
const (
	maxRounds = 4
	usualTurn = time.Minute
)

// worths are the engines' shares of the time until they have found something. They follow the faults that each finds alone
// (docs/dev/figures.md). An engine that is not listed has one share.
var worths = map[string]float64{"swarm": 9, "bus": 3, "cases": 4, "commands": 2}

// firstEpisodes are the times that are kept for engines whose turn proves nothing without a complete episode, and whose episodes are long.
var firstEpisodes = map[string]time.Duration{"cluster": 30 * time.Second}

func worth(engine string) float64 { return max(1, worths[engine]) }

// contender is an engine that takes turns.
type contender struct {
	name string
	// last is the summary of all its turns so far, or nil.
	last *Summary
	// weight is from its worth, if its last turn found nothing, to four times that. It is zero once the engine gets no more turns.
	weight  float64
	leftOut string
}

// RunInTurns shares a campaign's time among engines, by what each is still finding, and writes and prints one summary. Each engine has a
// campaign of its own, which every turn resumes. opts.Execs counts for each of them, and makes it one turn each.
func RunInTurns(ctx context.Context, engines []string, turn Turn, opts Options) (*Summary, error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	dir, all, err := openTurns(engines, &opts)
	if err != nil {
		return nil, err
	}
	out := newProgress(opts)
	ctx = register.Shared(ctx)
	failed := takeTurns(ctx, all, opts, func(ctx context.Context, c *contender, d time.Duration) (*Summary, error) {
		own := opts
		own.Duration, own.Dir, own.Resume = d, filepath.Join(dir, enginesDir, c.name), ""
		if c.last != nil {
			own.Resume = filepath.Join(own.Dir, "latest")
		}
		if !out.json {
			fmt.Fprintln(out.w, safetext.Line("== fuzz "+c.name))
		}
		return turn(ctx, c.name, own)
	})
	s, err := combine(ctx, dir, all, failed)
	if s == nil {
		return nil, cmp.Or(failed, err)
	}
	return s, errors.Join(failed, err, out.summary(s))
}

// openTurns creates the directory of a combined campaign, or reads the one to resume and takes its seed and shard. Every engine that has
// run in it goes on, so that no finding is lost.
func openTurns(engines []string, opts *Options) (dir string, all []*contender, err error) {
	if opts.Resume == "" {
		dir, err = newDir(cmp.Or(opts.Dir, DefaultDir), Combined, opts.Now())
	} else if dir, err = filepath.EvalSymlinks(opts.Resume); err == nil {
		var earlier []os.DirEntry
		if earlier, err = os.ReadDir(filepath.Join(dir, enginesDir)); err != nil {
			return "", nil, fmt.Errorf("resume: %s is not a campaign of several fuzzers; name its fuzzer, as in slotdiff fuzz bus --resume", dir)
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
		c := &contender{name: name, weight: worth(name)}
		all = append(all, c)
		_, state, err := readState(filepath.Join(dir, enginesDir, name, "latest"))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return "", nil, err
		}
		opts.Seed, opts.Shard = state.Seed, state.Shard
		c.last = &Summary{Totals: state.Totals, Findings: state.Groups}
	}
	return dir, all, nil
}

// turnLimits says when a turn must have ended, and whether an earlier one has found something.
type turnLimits struct {
	end     time.Time
	failing bool
}

// maxFirstEpisode is how much of the later turns' time an engine may take to complete its first episode.
const maxFirstEpisode = 40 * time.Second

// takeTurns runs the rounds. A turn may confirm its findings at the expense of the later ones. Until something is found, it leaves
// them half of their first turns, and every engine runs. After that, none begins that would have no time to confirm what it finds.
func takeTurns(ctx context.Context, all []*contender, opts Options, run func(context.Context, *contender, time.Duration) (*Summary, error)) error {
	const overtime = maxOvertime - stopTime
	var failed error
	end := opts.Now().Add(opts.Duration)
	rounds := min(max(1, opts.Duration/time.Duration(len(all))/usualTurn), maxRounds)
	if opts.Execs > 0 {
		rounds = 1
	}
	least, reserved := make([]time.Duration, len(all)), time.Duration(0)
	for i, c := range all {
		least[i] = max(c.shareOf(opts.Duration/rounds/2, all), min(firstEpisodes[c.name], opts.Duration/6))
		reserved += least[i]
	}
	for round := range rounds {
		roundEnd := opts.Now().Add(end.Sub(opts.Now()) / (rounds - round))
		for i, c := range all {
			if c.weight == 0 {
				continue
			}
			d, spare := c.shareOf(roundEnd.Sub(opts.Now()), all[i:]), end.Sub(opts.Now())
			if round == 0 {
				d, reserved = max(d, least[i]/2), reserved-least[i]
			}
			failing := slices.ContainsFunc(all, (*contender).hasFound)
			if round > 0 && d < usualTurn/4 || failing && spare < least[i] && opts.Execs == 0 {
				continue
			}
			if !failing {
				spare -= reserved
			}
			turn := ctx
			if opts.Duration > 0 {
				turn = context.WithValue(ctx, turnKey{}, turnLimits{time.Now().Add(max(d, spare+overtime)), failing})
			}
			s, err := run(turn, c, d)
			if why, unsuited := errors.AsType[UnsuitedError](err); unsuited {
				c.leftOut, c.weight = "left out: "+string(why), 0
				continue
			}
			failed = errors.Join(failed, err)
			if s == nil || ctx.Err() != nil || opts.UntilFinding && s.against() > c.last.against() {
				return failed
			}
			c.weigh(s)
			if err != nil { // the campaign cannot pass, but the others may still find something
				c.weight = 0
			} else if s.noSetUpWorks() {
				c.leftOut, c.weight = "left out: its set-ups fail on the reference too; see slotdiff doctor", 0
			}
		}
	}
	return failed
}

// shareOf returns an engine's part of the time that is left for several.
func (c *contender) shareOf(left time.Duration, waiting []*contender) time.Duration {
	var sum float64
	for _, other := range waiting {
		sum += other.weight
	}
	return time.Duration(float64(left) * c.weight / sum)
}

// weigh takes the result of a turn. A new finding doubles the engine's next share, and so does coverage that has grown by a tenth.
func (c *contender) weigh(s *Summary) {
	c.weight = 2
	if c.last != nil {
		had := float64(len(c.last.Totals.Tokens))
		c.weight = 1 + min(1, max(0, 10*(float64(len(s.Totals.Tokens))-had)/max(1, had)))
	}
	if s.against() > c.last.against() {
		c.weight *= 2
	}
	c.weight *= worth(c.name)
	c.last = s
}

// noSetUpWorks reports whether the episodes have compared nothing because neither of two builds could be set up for them.
func (s *Summary) noSetUpWorks() bool {
	t := &s.Totals
	shared := t.Ruled[outcome.ReferenceLacks] + t.Ruled[outcome.ReferenceStops]
	return s.Policy.OnlyNew && t.Episodes > 0 && t.Commands+t.Packets == 0 && shared > 0
}

func (c *contender) hasFound() bool { return c.last.against() > 0 }

// against counts the findings that only the target has. s may be nil.
func (s *Summary) against() (n int) {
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

// combine joins the campaigns of the engines in dir. The summary is nil if none has run.
func combine(ctx context.Context, dir string, all []*contender, failed error) (*Summary, error) {
	var parts []*part
	var shares []Share
	for _, c := range all {
		p, err := readPart(filepath.Join(dir, enginesDir, c.name, "latest"))
		if errors.Is(err, fs.ErrNotExist) {
			shares = append(shares, Share{Engine: c.name, LeftOut: cmp.Or(c.leftOut, "the campaign ended before its turn")})
			continue
		} else if err != nil {
			return nil, err
		}
		parts = append(parts, p)
		share := Share{Engine: c.name, TookMS: p.TookMS, Episodes: p.Totals.Episodes, LeftOut: c.leftOut}
		if c.leftOut == "" {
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
	for _, g := range s.Findings { // the reference may have had it in a later turn
		g.ReferenceFailed = g.ReferenceFailed || register.In(ctx).Reference.Has(g.Signature)
	}
	for _, share := range shares {
		s.TookMS += share.TookMS
	}
	if failed != nil {
		s.Error = failed.Error()
	}
	s.Outcomes = s.count()
	s.ExitCode = s.Outcomes.ExitCode(s.Policy)
	_, err = s.write(summariesOf(parts)...)
	return s, err
}
