package bus

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	failures "github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// gaps are the features of episodes that the target lacks. The zero value is a server that has everything.
type gaps struct {
	feature.Server
	// reference is what the probe has found out about the oracle, which it examines only if that is another build.
	reference feature.Server
	// commands has the names of unknown commands, such as "CLUSTER RESET".
	commands map[string]bool
	// uncounted is set if CLUSTER INFO does not count received packets. Then nothing can fence a link that the node dialed.
	uncounted bool
	// tls and dial are the transport of the campaign.
	tls  *transport.TLS
	dial transport.Dialer
	// factor is the campaign's slowdown.
	factor int
}

// surveyed are sample commands that the feature probe does not test one by one. A node may refuse them, but not as unknown.
var surveyed = [][]string{
	{"CLUSTER", "SLOTS"},
	{"CLUSTER", "SHARDS"},
	{"CLUSTER", "LINKS"},
	{"CLUSTER", "BUMPEPOCH"},
	{"CLUSTER", "SAVECONFIG"},
	{"CLUSTER", "ADDSLOTSRANGE", "1", "1"},
	{"CLUSTER", "DELSLOTSRANGE", "1", "1"},
	{"CLUSTER", "SETSLOT", "1", "STABLE"},
	{"CLUSTER", "FORGET", string(busgen.OtherIDs[0][:])},
	{"CLUSTER", "COUNT-FAILURE-REPORTS", string(busgen.OtherIDs[0][:])},
	{"CLUSTER", "REPLICATE", string(busgen.OtherIDs[0][:])},
	{"CLUSTER", "SET-CONFIG-EPOCH", "1"},
	{"CLUSTER", "FLUSHSLOTS"},
	{"CLUSTER", "MEET", "127.0.0.1", "2", "2"},
	{"CLUSTER", "RESET", "HARD"},
	{"CONFIG", "SET", "cluster-announce-port", "0"},
	{"SUBSCRIBE", "c"},
	{"PSUBSCRIBE", "*"},
	{"SSUBSCRIBE", "c"},
}

var unknownCommand = lazyre.New(`(?i)unknown (\w+ )?(sub)?command|unsupported|not (yet )?(implemented|supported)|wrong number of arg|^NOPERM`)

// commandName returns a name such as "CLUSTER MEET" or "PSUBSCRIBE".
func commandName(args []string) string {
	if args[0] == "CLUSTER" || args[0] == "CONFIG" {
		return args[0] + " " + args[1]
	}
	return args[0]
}

// survey starts a node and adds the commands that it lacks to the probe's result. As in the probe, a crash does not count as a missing
// command.
func survey(ctx context.Context, d oracle.Driver, probed feature.Server) (g gaps, err error) {
	g = gaps{Server: probed, commands: map[string]bool{}}
	ctx = register.Probing(ctx, "the probe of fuzz bus", func(ctx context.Context, d oracle.Driver) { _, _ = survey(ctx, d, probed) })
	n, err := d.Start(ctx, oracle.NodeSpec{Name: "survey", Shared: true, Directives: g.directives()})
	if err != nil {
		return g, err
	}
	defer func() { err = errors.Join(err, n.Stop()) }()
	watchdog := client.Watch(ctx, n, replyTimeout)
	defer watchdog.Stop()
	for _, args := range append([][]string{{"CLUSTER", "INFO"}}, surveyed...) {
		c, err := client.Dial(ctx, n.Addr(), replyTimeout)
		if err != nil {
			return g, ctx.Err()
		}
		reply, err := c.Do(args...)
		c.Close()
		needsNoSlot := args[0] == "SUBSCRIBE" || args[0] == "PSUBSCRIBE"
		switch {
		case err != nil && watchdog.Froze(): // no driver sees a hang
			register.BuildOf(d).Add(ctx, failures.Hang, n.Log())
			return g, ctx.Err()
		case err != nil:
			return g, ctx.Err()
		case commandName(args) == "CLUSTER INFO":
			g.uncounted = !strings.Contains(string(reply.Str), receivedField)
		case reply.IsError() && (unknownCommand.Match(reply.Str) || needsNoSlot):
			g.commands[commandName(args)] = true
		}
	}
	return g, nil
}

// findLost notes the commands that only the target refuses, and that no missing feature explains.
func (e *Engine) findLost(ctx context.Context) error {
	reference, err := survey(ctx, e.env.Oracle, feature.Server{})
	byFeature := gaps{Server: e.env.Server}
	for _, args := range surveyed {
		if e.gaps.lacks(args...) && !reference.lacks(args...) && !byFeature.lacks(args...) {
			e.lost = append(e.lost, campaign.Lack{Cause: causekey.Lacking(commandName(args)), Evidence: "only the reference accepts it"})
		}
	}
	return err
}

// Lacks implements [campaign.Lacking].
func (e *Engine) Lacks() []campaign.Lack {
	return campaign.AcceptLacks(e.env.Baseline, e.Name(), e.lost)
}

// lacks reports whether a command must be left out.
func (g *gaps) lacks(args ...string) bool {
	name := commandName(args)
	return g.commands[name] || g.Lacks&feature.OfCommand(args[0], strings.TrimPrefix(name, args[0]+" ")) != 0
}

// forEpisodes returns what the generator must leave out.
func (g *gaps) forEpisodes() busgen.Gaps {
	return busgen.Gaps{Command: g.lacks, Uncounted: g.uncounted}
}

// directives returns the directives that the target accepts.
func (g *gaps) directives() [][2]string {
	return slices.DeleteFunc(directives(), func(d [2]string) bool {
		return g.Lacks.Has(feature.RedisConf) || slices.Contains(g.Refused, d[0])
	})
}

// sharedDirectives returns the directives for the oracle and for cases. The runner leaves out those that the target refuses.
func (g *gaps) sharedDirectives() [][2]string {
	return slices.DeleteFunc(directives(), func(d [2]string) bool { return d[0] == noFailover && g.elects() })
}

// elects reports whether the server's elections cannot be disabled, so that it never has the nofailover flag.
func (g *gaps) elects() bool {
	return !slices.ContainsFunc(g.directives(), func(d [2]string) bool { return d[0] == noFailover })
}

// resets reports whether a node can be reset without a restart.
func (g *gaps) resets() bool {
	canEmpty := !g.lacks("CLUSTER", "RESET") && !g.lacks("CONFIG", "SET") && !g.lacks("CLUSTER", "ADDSLOTSRANGE")
	canVerify := !g.lacks("CLUSTER", "SHARDS") && g.Missing&(client.NoRole|client.NoClusterInfo) == 0
	return canEmpty && canVerify && !g.elects() && !g.StartsFull
}

// savesConf reports whether the node writes a nodes.conf when it is asked to.
func (g *gaps) savesConf() bool {
	return !g.Lacks.Has(feature.NodesConf) && g.Missing&client.NoSaveConfig == 0
}

// views returns the views of the state that the server cannot show.
func (g *gaps) views() (names []string) {
	for name, missing := range map[string]bool{
		"info": g.Missing&client.NoClusterInfo != 0, "slots": g.lacks("CLUSTER", "SLOTS"), "shards": g.lacks("CLUSTER", "SHARDS"),
		"links": g.lacks("CLUSTER", "LINKS"), "role": g.Missing&client.NoRole != 0, "messages": g.lacks("PSUBSCRIBE"),
		"conf": !g.savesConf(),
	} {
		if missing {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// incomparable says why the server cannot be brought into the oracle's state. It is empty if it can.
func (g *gaps) incomparable() string {
	switch {
	case g.Lacks&(feature.Bus|feature.Admin) != 0:
		return "it lacks " + (g.Lacks & (feature.Bus | feature.Admin)).Title()
	case g.Missing&(client.NoClusterMyID|client.NoClusterNodes) != 0:
		return "it lacks " + (g.Missing & (client.NoClusterMyID | client.NoClusterNodes)).String()
	case g.StartsFull && g.Lacks.Has(feature.NodesConf):
		return "it starts with all slots and loads no nodes.conf"
	}
	return ""
}

// notes say what is left out because of the gaps.
func (g *gaps) notes(compares bool) (lines []string) {
	if len(g.commands) > 0 {
		names := strings.Join(slices.Sorted(maps.Keys(g.commands)), ", ")
		lines = append(lines, "commands that the target refuses: "+strings.Replace(names, "MEET", "MEET with a bus port", 1))
	}
	if views := g.views(); compares && len(views) > 0 {
		lines = append(lines, "states are compared without "+strings.Join(views, ",")+", which the target cannot show")
	}
	return lines
}
