package commands

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Situations are the busy nodes of the matrix for two builds. Episodes send streams to them, as cases.
type Situations struct {
	// Draw returns a case whose steps "NODE stream TAG..." each stand for a stream on keys with those hash tags.
	Draw []func(*rand.Rand) (*scenario.Case, error)
	// Support has the commands of the builds' own tables.
	Support *cmdgen.Support
	Pair    *triage.Pair
}

// One episode in situationsEvery also has casesPerEpisode cases, which mostly wait for their servers and so run at once. A stream in a case is
// short, because every try of a reduction starts servers.
const (
	situationsEvery = 8
	casesPerEpisode = 3
	caseCommands    = 500
	caseWindow      = 32
)

func (e *Engine) hasSituations(seed uint64) bool {
	return len(e.opts.Situations.Draw) > 0 && seed%situationsEvery == 1
}

// addSituations has the cases of a seed judged, and counts them. They may take the campaign's last seconds, because their
// differences say nothing until the noise is learned.
func (e *Engine) addSituations(ctx context.Context, seed uint64, stats *campaign.Stats) error {
	if !campaign.Allows(ctx, e.opts.Situations.Pair.Needs()) {
		stats.Ruled.Add(outcome.Stopped, casesPerEpisode)
		return nil
	}
	r, sum := rand.New(rand.NewPCG(seed, 4)), sha256.New()
	sum.Write(stats.Digest[:])
	var cases []*scenario.Case
	order := r.Perm(len(e.opts.Situations.Draw))
	for _, i := range order[:min(casesPerEpisode, len(order))] {
		c, err := e.opts.Situations.Draw[i](r)
		if err == nil {
			c, err = e.withStreams(c, r, stats)
		}
		if err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
		for _, st := range c.StepList() {
			sum.Write([]byte(st.Text()))
		}
		cases = append(cases, c)
	}
	type judged struct {
		stats campaign.Stats
		found []triage.Candidate
	}
	ctx = campaign.Overtime(ctx)
	for _, j := range judge.Repeat(ctx, len(cases), len(cases), func(i int) judged {
		counts, found := e.opts.Situations.Pair.Judge(ctx, cases[i], seed)
		return judged{campaign.StatsOf(counts, len(found)), found}
	}) {
		stats.Add(&j.stats)
		e.queued = append(e.queued, j.found...)
	}
	sum.Sum(stats.Digest[:0])
	return ctx.Err()
}

// withStreams returns a case in which each step "stream" is replaced by drawn encoding limits and commands.
func (e *Engine) withStreams(c *scenario.Case, r *rand.Rand, stats *campaign.Stats) (*scenario.Case, error) {
	sup := *e.opts.Situations.Support
	sup.Reference = e.target.Reference
	for i := range c.Sections {
		var steps []scenario.Step
		for _, st := range c.Sections[i].Steps {
			words := strings.Fields(st.Text())
			if len(words) < 3 || words[1] != "stream" {
				steps = append(steps, st)
				continue
			}
			for _, d := range cmdgen.DrawConfig(r.Uint64(), e.target.Directives) {
				if d[0] != "appendonly" { // it forks, and the case may wait for another fork
					steps = append(steps, scenario.Step{Actor: st.Actor, Words: scenario.Words("CONFIG", "SET", d[0], d[1])})
				}
			}
			seed := r.Uint64()
			g := cmdgen.NewGenerator(seed, cmdgen.TopologyOf(words[2:]...), nil, &sup, caseWindow)
			g.Only(e.opts.Only)
			if isFocused(seed) {
				g.Focus()
			}
			steps = append(steps, e.stepsOn(st.Actor, g.Ops(caseCommands))...)
			stats.Add(&campaign.Stats{Held: g.Held})
		}
		c.Sections[i].Steps = steps
	}
	return runner.Validate(c)
}

// stepsOn returns the steps that send ops to a node. It is not known whether a client will block, so a reply on another connection shows
// that the node has read its command, and the client is disconnected afterward.
func (e *Engine) stepsOn(node string, ops []cmdgen.Op) (steps []scenario.Step) {
	if e.opts.Lockstep {
		ops = oneAtATime(ops)
	}
	ping := func(actor string) scenario.Step { return scenario.Step{Actor: actor, Words: scenario.Words("PING")} }
	for _, st := range streamSteps(ops, func(conn int) string { return fmt.Sprintf("%s/c%d", node, conn) }, nil) {
		switch verb := st.Words[0].String(); {
		case !strings.HasSuffix(st.Actor, fmt.Sprint(cmdgen.ConnBlock)):
			steps = append(steps, st)
		case verb == "send":
			steps = append(steps, ping(st.Actor), st, ping(node))
		default:
			steps = append(steps, st, scenario.Step{Actor: st.Actor, Words: scenario.Words("close")}, ping(node))
		}
	}
	return steps
}
