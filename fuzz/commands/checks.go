package commands

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// supported returns the state queries that the target supports.
func (p *session) supported(queries ...[]string) (out [][]string) {
	sup := p.bed.support
	for _, q := range queries {
		if id := p.coverage.cat.Lookup(cmdgen.Texts(q[:min(2, len(q))]...)).ID; !sup.Absent[id] && !sup.Unread[id] {
			out = append(out, q)
		}
	}
	return out
}

// counts compares the number of keys, in total and in each slot that streams use.
func (p *session) counts(ctx context.Context) (*difference, error) {
	queries := p.supported([]string{"DBSIZE"})
	if p.supported([]string{"CLUSTER", "COUNTKEYSINSLOT"}) != nil {
		for _, groups := range p.bed.topo.Groups {
			for i := range groups {
				queries = append(queries, []string{"CLUSTER", "COUNTKEYSINSLOT", strconv.Itoa(int(groups[i].Slot))})
			}
		}
	}
	d, _, err := p.ask(ctx, queries)
	return d, err
}

// snapshot compares the facts of both nodes.
func (p *session) snapshot(ctx context.Context) (*difference, error) {
	var facts [2]state.Facts
	var differences []state.Difference
	var errs [2]error
	end := clock.ClusterLimit(ctx, p.bed.settleTime, p.bed.addrs()...)
	state.Settle(ctx, end, func() bool {
		for i, s := range p.bed.sides {
			n := state.Lone{Name: cmdgen.NodeName, Conn: s.admin, ID: s.fold.word("$a.id"), Fold: s.fold.replace}
			if p.bed.can(oracle.CapFiles) {
				n.NodesConf = func() ([]byte, error) { return s.node.ReadFile("nodes.conf") }
			}
			facts[i], errs[i] = n.Facts()
		}
		differences, p.facts = state.Compare(facts[oracleSide], facts[targetSide])
		return errs != [2]error{} || differences == nil
	})
	if errs != [2]error{} {
		p.bed.intact = false // the connection is out of step
		d, err := p.bed.explain(ctx, &difference{window: -1, id: cmdgen.NoCommand, what: "snapshot"}, errs)
		if d != nil {
			d.inSnapshot = true
		}
		return d, err
	}
	for _, fact := range differences {
		p.bed.settleTime = retrySettleTime
		d := &difference{
			window: -1, id: cmdgen.NoCommand, what: "snapshot: " + fact.Want.Kind, inSnapshot: true, harmless: true,
			answers: [2]string{fact.Want.String(), fact.Got.String()},
		}
		if ctx.Err() == nil && !p.pass(d) {
			return d, nil
		}
	}
	return nil, ctx.Err()
}

// keys compares the names of all keys, and the type, expiry time and content of every step-th key from offset on.
func (p *session) keys(ctx context.Context, step, offset int) (*difference, error) {
	d, r, err := p.ask(ctx, p.supported([]string{"KEYS", "*"}))
	if d != nil || err != nil || p.tainted {
		return d, err
	}
	var names []string
	if r == nil {
		names = p.bed.topo.KeyNames()
	} else {
		for _, e := range r[0].Elems {
			names = append(names, string(e.Str))
		}
	}
	slices.Sort(names)
	asking, perKey := p.supported([]string{"ASKING"}), p.supported([]string{"TYPE"}, []string{"PEXPIRETIME"})
	var queries, contents [][]string
	for i := offset % step; i < len(names); i += step {
		for _, q := range perKey {
			queries = append(append(queries, asking...), []string{q[0], names[i]})
		}
	}
	if d, r, err = p.ask(ctx, queries); d != nil || err != nil || p.tainted {
		return d, err
	}
	for i, q := range queries {
		if q[0] != "TYPE" {
			continue
		}
		if reads := p.supported(contentQueries(string(r[i].Str), q[1])...); reads != nil {
			contents = append(append(contents, asking...), reads[0])
		}
	}
	d, _, err = p.ask(ctx, contents)
	return d, err
}

// contentQueries returns the commands that read all of a key, best first.
func contentQueries(typ, key string) [][]string {
	switch typ {
	case "string":
		return [][]string{{"GET", key}}
	case "list":
		return [][]string{{"LRANGE", key, "0", "-1"}}
	case "hash":
		return [][]string{{"HGETALL", key}}
	case "set":
		return [][]string{{"SMEMBERS", key}}
	case "zset":
		return [][]string{{"ZRANGE", key, "0", "-1", "WITHSCORES"}}
	case "stream":
		return [][]string{{"XINFO", "STREAM", key, "FULL", "COUNT", "0"}, {"XRANGE", key, "-", "+"}}
	}
	return nil
}

// ask sends queries to both sides on the harness's own connection, compares the replies, and returns the oracle's.
func (p *session) ask(ctx context.Context, queries [][]string) (*difference, []resp.Value, error) {
	if len(queries) == 0 {
		return nil, nil, nil
	}
	var b []byte
	for _, q := range queries {
		b = resp.AppendCommandStrings(b, q...)
	}
	for _, s := range p.bed.sides {
		s.admin.Begin()
		_ = s.admin.Write(b) // the read fails too
	}
	var raw [2][]byte
	var errs [2]error
	var reading sync.WaitGroup // in parallel, so that waiting for one side does not use up the other's timeout
	for i, s := range p.bed.sides {
		reading.Go(func() { raw[i], p.ends[i], errs[i] = s.admin.Frames(len(queries), nil, p.ends[i][:0]) })
	}
	reading.Wait()
	if errs != [2]error{} {
		answered := min(len(p.ends[oracleSide]), len(p.ends[targetSide]))
		for i := range errs {
			if len(p.ends[i]) > answered {
				errs[i] = nil
			}
		}
		p.bed.intact = false // the connection is out of step
		d, err := p.bed.explain(ctx, p.stateDifference(queries, answered), errs)
		return d, nil, err
	}
	fold := p.bed.folders()
	var replies []resp.Value
	for i, q := range queries {
		frames := p.frames(raw, i)
		v, _, err := resp.Parse(frames[oracleSide])
		if err != nil {
			return nil, nil, err
		}
		if replies = append(replies, v); string(frames[oracleSide]) == string(frames[targetSide]) {
			continue
		}
		d := p.stateDifference(queries, i)
		if sameReplies(&p.coverage.cat.All[d.id], frames[oracleSide], frames[targetSide], fold, nil) {
			p.masked++
			continue
		}
		p.setAnswers(d, frames)
		d.harmless = q[0] == "CLUSTER" && q[1] != "COUNTKEYSINSLOT" || q[0] == "ROLE"
		if p.pass == nil || !p.pass(d) {
			return d, nil, nil
		}
		if !d.harmless {
			p.tainted = true
			return nil, nil, nil
		}
	}
	return nil, replies, nil
}

// stateDifference returns a difference, without answers, in query i. It keeps an ASKING that comes before the query.
func (p *session) stateDifference(queries [][]string, i int) *difference {
	argv := cmdgen.Texts(queries[i]...)
	c := p.coverage.cat.Lookup(argv)
	d := &difference{window: -1, command: i, id: c.ID, argv: argv, what: "state: " + c.LowerName()}
	if i > 0 && queries[i-1][0] == "ASKING" {
		d.after = append(d.after, cmdgen.Op{Conn: 2, Argv: cmdgen.Texts("ASKING")})
	}
	d.after = append(d.after, cmdgen.Op{Conn: 2, Argv: argv})
	return d
}

// invariants checks what must be true of any node, whatever the other side says.
func (p *session) invariants(ctx context.Context) (*difference, error) {
	for i, s := range p.bed.sides {
		var errs [2]error
		errs[i] = s.invariants()
		if broken, ok := errors.AsType[*client.Broken](errs[i]); ok {
			return p.withTarget(s.broke(broken)), nil
		}
		if errs[i] != nil {
			return p.bed.explain(ctx, &difference{window: -1, id: cmdgen.NoCommand, what: "invariants"}, errs)
		}
	}
	return nil, nil
}

func (s *side) broke(b *client.Broken) *difference {
	return &difference{window: -1, failed: record.Broke(b.What), side: s.index, what: s.name + ": " + b.What}
}

// withTarget returns d, unless d is the oracle's broken invariant and the target breaks one too. It then returns the target's.
func (p *session) withTarget(d *difference) *difference {
	if target := p.bed.sides[targetSide]; d.side == oracleSide {
		if broken, ok := errors.AsType[*client.Broken](target.invariants()); ok {
			return target.broke(broken).with(d)
		}
	}
	return d
}

// invariants checks that the node is consistent, and that it serves a new client.
func (s *side) invariants() error {
	if _, _, err := s.admin.Check(s.missing); err != nil {
		return err
	}
	c, err := s.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Serves()
}
