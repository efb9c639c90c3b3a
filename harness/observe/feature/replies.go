package feature

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// askReplies reads the replies that the harness depends on, as a run reads them.
func (p *prober) askReplies(ctx context.Context) {
	p.askClusterMode(ctx)
	p.askPipeline(ctx)
	if p.found.Missing&client.NoClusterNodes != 0 {
		return
	}
	p.noteBroken(ctx)
	nodes, _ := p.try(ctx, "CLUSTER", "NODES")
	for line := range strings.Lines(client.Listing(nodes)) {
		if why := client.UnreadableColumn(line); why != "" && strings.TrimSpace(line) != "" {
			p.problem("CLUSTER NODES cannot be read: %s in %+.150q.", why, strings.TrimSpace(line))
			p.findContradicting(ctx)
			return
		}
	}
	if broken := p.check(ctx, 0); broken != nil {
		p.problem("The check after each step fails on a new node: %.200s.", broken[0].What)
		p.findContradicting(ctx)
	}
}

// check returns the invariants that the node breaks if some further commands are left out.
func (p *prober) check(ctx context.Context, without client.Missing) (all []*client.Broken) {
	c, err := client.Dial(ctx, p.node.Addr(), probeTimeout)
	if err != nil {
		return nil // the cases report a crash
	}
	defer c.Close()
	defer slowdown.BeginWait(ctx, "the replies to the check after each step")()
	c.Serial = true
	_, _, err = c.Check(p.found.Missing | p.found.Fatal | without)
	for _, err := range failure.OfCheck(err) {
		if broken, ok := errors.AsType[*client.Broken](err); ok {
			all = append(all, broken)
		}
	}
	return all
}

// noteBroken adds the invariants that the node breaks now to [Server].Broken.
func (p *prober) noteBroken(ctx context.Context) {
	for _, broken := range p.check(ctx, 0) {
		if signature := failure.Invariant(broken.What); !slices.Contains(p.found.Broken, signature) {
			if p.messages == nil {
				p.messages = map[failure.Signature]string{}
			}
			p.found.Broken, p.messages[signature] = append(p.found.Broken, signature), broken.What
			p.suspects = append(p.suspects, register.BuildOf(p.driver).SuspectIn(ctx, signature, ""))
		}
	}
}

// clearSuspects closes the entries of the broken checks, which the cases or [keepSteady] report. A stop leaves them to the next process.
func (p *prober) clearSuspects(ctx context.Context) {
	if ctx.Err() != nil {
		return
	}
	for _, cleared := range p.suspects {
		cleared()
	}
}

// keepSteady returns the invariants that both of two probes have found broken. It records the others as failures, since no case may show them again.
func keepSteady(ctx context.Context, d oracle.Driver, first, second []failure.Signature) (steady []failure.Signature) {
	for _, s := range slices.Concat(first, second) {
		if !slices.Contains(first, s) || !slices.Contains(second, s) {
			register.BuildOf(d).Add(ctx, s, "")
		} else if !slices.Contains(steady, s) {
			steady = append(steady, s)
		}
	}
	return steady
}

// noteBrokenWithKey gives the node a key, so that the invariants of its slots are checked. A server that others may use gets none.
func (p *prober) noteBrokenWithKey(ctx context.Context) {
	if p.driver.Capabilities().Has(oracle.CapFresh) && p.found.Missing&client.NoClusterNodes == 0 {
		p.try(ctx, "SET", client.CheckKey, "1") // a node that refuses it is checked with its slots alone
		p.noteBroken(ctx)
		p.try(ctx, "DEL", client.CheckKey)
	}
}

// findContradicting adds the commands of the check one by one, and notes those with which it fails.
func (p *prober) findContradicting(ctx context.Context) {
	for _, c := range client.Optional {
		p.found.Contradicting |= c.Bit
	}
	for _, c := range client.Optional {
		if p.check(ctx, p.found.Contradicting&^c.Bit) == nil {
			p.found.Contradicting &^= c.Bit
		}
	}
}

func (p *prober) problem(format string, args ...any) {
	p.found.Problems = append(p.found.Problems, fmt.Sprintf(format, args...))
}

// inClusterMode matches the fields of INFO by which a server says so.
var inClusterMode = lazyre.New(`(?m)^(cluster_enabled:1|\w+_mode:cluster)\r?$`)

func (p *prober) askClusterMode(ctx context.Context) {
	const basics = client.NoClusterInfo | client.NoClusterNodes | client.NoClusterMyID
	if p.found.Missing&basics != basics {
		return
	}
	_, refusal := p.try(ctx, "CLUSTER", "SLOTS")
	info, _ := p.try(ctx, "INFO")
	p.found.ClusterOff = refusal != "" && !inClusterMode.Match(info.Str)
}

// askPipeline sends PINGs between other commands, and looks where the PONGs are.
func (p *prober) askPipeline(ctx context.Context) {
	const rounds = 4
	var others, pipeline [][]string
	for _, c := range client.Optional {
		if (p.found.Missing|p.found.Fatal)&c.Bit == 0 && c.Bit != client.NoSaveConfig {
			others = append(others, c.Example)
		}
	}
	for _, other := range slices.Repeat(others, max(1, rounds/slowdown.Factor(ctx))) {
		pipeline = append(pipeline, other, []string{"PING"})
	}
	c, err := client.Dial(ctx, p.node.Addr(), probeTimeout)
	if err != nil {
		return // the cases report a crash
	}
	defer c.Close()
	defer slowdown.BeginWait(ctx, "the replies to a pipeline")()
	replies, err := c.Pipeline(pipeline...)
	pongs, misplaced := 0, false
	for i, reply := range replies {
		if string(reply.Str) == "PONG" {
			pongs, misplaced = pongs+1, misplaced || i%2 == 0
		}
	}
	switch {
	case err != nil && register.Health(ctx, p.node) == nil:
		p.problem("It does not answer every command of a pipeline, so the cases that send one will fail.")
	case misplaced && 2*pongs == len(pipeline):
		p.problem("The replies to a pipeline come out of order, so the cases that send one will fail.")
	default:
		return
	}
	p.found.Missing |= client.NoPipelines
}

// askInline sends PING as a line of text, which needs no quotes: the cases judge the rest.
func (p *prober) askInline(ctx context.Context) {
	c, err := client.Dial(ctx, p.node.Addr(), probeTimeout)
	if err != nil {
		p.untried(Inline)
		return
	}
	defer c.Close()
	defer slowdown.BeginWait(ctx, "the reply to an inline command")()
	usual, err := c.Do("PING")
	if err != nil {
		p.untried(Inline)
		return
	}
	c.Inline = true
	if reply, err := c.Do("PING"); err == nil && reply.Kind == usual.Kind {
		return
	}
	if register.Health(ctx, p.node) == nil {
		p.lacks(Inline, "it does not answer PING as a line of text")
	}
	p.untried(Inline)
}
