package cases

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/varies"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// signature is a command or subcommand as COMMAND describes it.
type signature struct {
	name   string // "cluster|meet"
	arity  int    // counts the name; a negative one is a minimum
	blocks bool
}

// ask sends one command to a new node.
func ask(ctx context.Context, d oracle.Driver, command ...string) (reply resp.Value, err error) {
	node, err := d.Start(ctx, oracle.NodeSpec{Name: "a"})
	if err != nil {
		return reply, err
	}
	defer func() { err = errors.Join(err, node.Stop()) }()
	conn, err := client.Dial(ctx, node.Addr(), patience)
	if err != nil {
		return reply, err
	}
	defer conn.Close()
	return conn.Do(command...)
}

// signatures asks the oracle for its commands, which another product or release has more of.
func signatures(ctx context.Context, d oracle.Driver) (out []signature, err error) {
	reply, err := ask(ctx, d, "COMMAND")
	if err != nil {
		return nil, err
	}
	out = appendSignatures(nil, reply.Elems)
	slices.SortFunc(out, func(a, b signature) int { return strings.Compare(a.name, b.name) })
	return out, nil
}

func appendSignatures(out []signature, entries []resp.Value) []signature {
	const name, arity, flags, subcommands = 0, 1, 2, 9
	for _, entry := range entries {
		f := entry.Elems
		if len(f) <= flags {
			continue
		}
		blocks := slices.ContainsFunc(f[flags].Elems, func(v resp.Value) bool { return string(v.Str) == "blocking" })
		out = append(out, signature{string(f[name].Str), int(f[arity].Int), blocks})
		if len(f) > subcommands {
			out = appendSignatures(out, f[subcommands].Elems)
		}
	}
	return out
}

// surplus is how many numbers of arguments are tried beyond a command's arity.
const surplus = 3

// calls returns the command with every number of arguments that is too small, and with some that are too large. A command that takes any
// number may run then, with arguments that mean nothing, so it gets no surplus if it would disturb the server.
func (s signature) calls() (out []string) {
	words := strings.Split(strings.ToUpper(s.name), "|")
	least := max(s.arity, -s.arity)
	harmless := !s.blocks && !strings.HasSuffix(s.name, "subscribe") && varies.NotSent(varies.Streams|varies.Cases, s.name) == ""
	for n := len(words); n <= least+surplus; n++ {
		if n < least || n > least && s.arity > 0 || n > len(words) && s.arity < 0 && harmless {
			out = append(out, strings.Join(words, " ")+strings.Repeat(" x", n-len(words)))
		}
	}
	return out
}

// commandsPerChain is how many commands share a pair of servers.
const commandsPerChain = 64

// arityChains returns cases that try every command and subcommand with too few and too many arguments.
func (e *Engine) arityChains(ctx context.Context) (out []*chain, err error) {
	all, err := signatures(ctx, e.env.Oracle)
	if err != nil {
		return nil, fmt.Errorf("fuzz sweep: ask the reference for its commands: %w", err)
	}
	setup := []scenario.Step{
		step("node a"), step("a CLUSTER ADDSLOTSRANGE 0 16383"), await("a", "CLUSTER INFO | cluster_state", stateOK),
	}
	var mutants []*scenario.Case
	for _, s := range all {
		name, sub, _ := strings.Cut(s.name, "|")
		steps := slices.Clone(setup)
		for _, call := range s.calls() {
			steps = append(steps, step("a %s", call))
		}
		if len(steps) == len(setup) || feature.OfCommand(name, sub)&e.env.Server.Lacks != 0 {
			continue
		}
		c, err := runner.Validate(&scenario.Case{
			Path: "arguments" + scenario.Ext, Loose: true, Sections: []scenario.Section{{Steps: steps}},
			Comments: []string{s.name + " with too few and too many arguments."},
		})
		if err != nil {
			return nil, fmt.Errorf("fuzz sweep: the reference's command %q: %w", s.name, err)
		}
		mutants = append(mutants, c)
	}
	for part := range slices.Chunk(mutants, commandsPerChain) {
		out = append(out, &chain{mutants: part, setup: len(setup), flush: true, resumes: true})
	}
	return out, nil
}
