package commands

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// counts compares how many keys there are, and how many in each slot that has some: every window.
func (p *session) counts(t *topology) (*difference, error) {
	qs := [][]string{{"DBSIZE"}}
	for pl := range t.groups {
		for i := range t.groups[pl] {
			qs = append(qs, []string{"CLUSTER", "COUNTKEYSINSLOT", strconv.Itoa(int(t.groups[pl][i].slot))})
		}
	}
	d, _, err := p.ask(qs)
	return d, err
}

// views are what a node says of the cluster.
var views = [][]string{{"CLUSTER", "NODES"}, {"CLUSTER", "INFO"}, {"CLUSTER", "SLOTS"}, {"CLUSTER", "SHARDS"}, {"ROLE"}}

// keys compares which keys there are, what each holds and when it expires: every part-th key from the
// index on, all of them with part 1.
func (p *session) keys(part, index int) (*difference, error) {
	d, r, err := p.ask([][]string{{"KEYS", "*"}})
	if d != nil || err != nil || p.tainted {
		return d, err
	}
	var names []string
	for _, e := range r[0].Elems {
		names = append(names, string(e.Str))
	}
	slices.Sort(names)
	var qs [][]string
	var asked []string
	for i, k := range names {
		if i%part == index%part {
			qs = append(qs, []string{"ASKING"}, []string{"TYPE", k}, []string{"ASKING"}, []string{"PEXPIRETIME", k})
			asked = append(asked, k)
		}
	}
	d, r, err = p.ask(qs)
	if d != nil || err != nil || p.tainted {
		return d, err
	}
	var content [][]string
	for i, k := range asked {
		if q := contentOf(string(r[4*i+1].Str), k); q != nil {
			content = append(content, []string{"ASKING"}, q)
		}
	}
	d, _, err = p.ask(content)
	return d, err
}

// contentOf reads all of a key.
func contentOf(typ, key string) []string {
	switch typ {
	case "string":
		return []string{"GET", key}
	case "list":
		return []string{"LRANGE", key, "0", "-1"}
	case "hash":
		return []string{"HGETALL", key}
	case "set":
		return []string{"SMEMBERS", key}
	case "zset":
		return []string{"ZRANGE", key, "0", "-1", "WITHSCORES"}
	case "stream":
		return []string{"XINFO", "STREAM", key, "FULL", "COUNT", "0"}
	}
	return nil
}

// ask puts questions to both sides on the harness's own connection and compares the answers. It returns the
// oracle's. After ASKING the difference names the question with it.
func (p *session) ask(qs [][]string) (*difference, []resp.Value, error) {
	if len(qs) == 0 {
		return nil, nil, nil
	}
	var b []byte
	for _, q := range qs {
		b = resp.AppendCommandStrings(b, q...)
	}
	var raw [2][]byte
	for _, s := range p.bed.sides {
		s.probe.Begin()
		if err := s.probe.Write(b); err != nil && !peerClosed(err) {
			return nil, nil, err
		}
	}
	for i, s := range p.bed.sides {
		var err error
		raw[i], p.ends[i], err = s.probe.Frames(len(qs), nil, p.ends[i][:0])
		if err != nil {
			if alive := s.alive(); alive != nil {
				return &difference{window: -1, fault: faultCrash, side: i, what: s.name + ": state question: " + failureReason(alive)}, nil, nil
			}
			return nil, nil, err
		}
	}
	fold := [2]folder{p.bed.sides[oracleSide].fold, p.bed.sides[targetSide].fold}
	var answers []resp.Value
	from := [2]int{}
	for i, q := range qs {
		o, t := raw[oracleSide][from[oracleSide]:p.ends[oracleSide][i]], raw[targetSide][from[targetSide]:p.ends[targetSide][i]]
		from = [2]int{p.ends[oracleSide][i], p.ends[targetSide][i]}
		v, _, err := resp.Parse(o)
		if err != nil {
			return nil, nil, err
		}
		answers = append(answers, v)
		if string(o) == string(t) {
			continue
		}
		argv := make([][]byte, len(q))
		for j := range q {
			argv[j] = []byte(q[j])
		}
		c := p.coverage.cat.lookup(argv)
		if compareReplies(c, o, t, fold, nil) != outcomeDiffers {
			continue
		}
		d := &difference{window: -1, command: i, id: c.id, what: "state: " + c.name()}
		for s, frame := range [2][]byte{o, t} {
			w, _, err := resp.Parse(frame)
			if err != nil {
				return nil, nil, err
			}
			d.answers[s] = p.answer(c.id, w, fold[s])
		}
		if i > 0 && q[0] != "CLUSTER" && qs[i-1][0] == "ASKING" {
			d.after = append(d.after, op{conn: 2, argv: texts("ASKING")})
		}
		d.after = append(d.after, op{conn: 2, argv: argv})
		d.harmless = q[0] == "CLUSTER" && q[1] != "COUNTKEYSINSLOT" || q[0] == "ROLE"
		if p.pass == nil || !p.pass(d) {
			return d, nil, nil
		}
		if !d.harmless {
			p.tainted = true
			return nil, nil, nil
		}
	}
	return nil, answers, nil
}

// invariants holds each side against what is true of any node, whatever the other says.
func (p *session) invariants(ctx context.Context) (*difference, error) {
	for i, s := range p.bed.sides {
		err := s.invariants()
		if broken, ok := errors.AsType[*client.Broken](err); ok {
			return &difference{window: -1, fault: faultInvariant, side: i, what: s.name + ": " + broken.What}, nil
		}
		if err != nil {
			if alive := s.alive(); alive != nil {
				return &difference{window: -1, fault: faultCrash, side: i, what: s.name + ": invariants: " + failureReason(alive)}, nil
			}
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return nil, nil
}

// invariants holds the side's node against itself, and sees whether it serves a new client.
func (s *side) invariants() error {
	if _, err := s.probe.Invariants(); err != nil {
		return err
	}
	c, err := dial(s.node.Addr())
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Serves()
}
