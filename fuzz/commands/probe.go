package commands

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// support is what streams leave out for a target, by command. It comes from a probe before the first episode and never changes
// after that, so that a stream follows from its seed alone, whatever earlier episodes found.
type support struct {
	absent    []bool     // the target does not have it: it is no part of any stream
	skipped   []bool     // it is not run: only what comes before running is compared
	forbidden [][]string // option words without which it is run
}

func newSupport() *support {
	n := len(loadCatalog().all)
	return &support{absent: make([]bool, n), skipped: make([]bool, n), forbidden: make([][]string, n)}
}

// call is a call of a command by the probe, and whether it went wrong.
type call struct {
	argv   [][]byte
	failed bool
}

func (c *call) hasOption(word string) bool {
	return slices.ContainsFunc(c.argv, func(a []byte) bool { return isOption(a, word) })
}

// learn draws the lesson of some calls of a command. Where mostly calls with certain options went wrong, those are left out from then
// on; otherwise the command is not run any more.
func (k *support) learn(c *command, calls []call) {
	words := tokensOf(c.args)
	for {
		if !slices.ContainsFunc(calls, func(c call) bool { return c.failed }) {
			return
		}
		blamed, most := "", 0.5
		for _, w := range words {
			wrong, all := 0, 0
			for i := range calls {
				if calls[i].hasOption(w) {
					all++
					if calls[i].failed {
						wrong++
					}
				}
			}
			if share := float64(wrong) / float64(max(1, all)); share > most {
				blamed, most = w, share
			}
		}
		calls = slices.DeleteFunc(calls, func(c call) bool { return blamed != "" && c.hasOption(blamed) })
		if blamed == "" || len(calls) == 0 {
			k.skipped[c.id], k.forbidden[c.id] = true, nil
			return
		}
		k.forbidden[c.id] = append(k.forbidden[c.id], blamed)
	}
}

// How often the probe calls a command: as often as it takes for every option word to come so many times, within bounds.
const (
	probeWords    = 3
	probeMinCalls = 36
	probeMaxCalls = 4 * probeMinCalls
)

// samples makes calls of a command with ever more of its options.
func (g *generator) samples(c *command, make func() [][]byte) (out []call) {
	words := tokensOf(c.args)
	met := map[string]int{}
	for try := 0; try < probeMinCalls || try < probeMaxCalls && slices.ContainsFunc(words, func(w string) bool { return met[w] < probeWords }); try++ {
		g.f.optionalPercent = 3 * (try % probeMinCalls)
		sample := call{argv: slices.Clone(make())}
		out = append(out, sample)
		for _, w := range words {
			if sample.hasOption(w) {
				met[w]++
			}
		}
	}
	return out
}

// probe asks the target about every command, in a topology of its own, with arguments of the command's tree. So what is compared
// grows with the target, and nothing has to be listed.
func (e *Engine) probe(ctx context.Context) (*support, error) {
	t := newTopology(rand.New(rand.NewPCG(0, 1)))
	t.replica, t.fullCoverage = false, false
	for t.mine.Empty() { // the first seed whose topology is not a replica's
		t = newTopology(rand.New(rand.NewPCG(1, 1)))
	}
	if err := e.bed.build(ctx, t); err != nil {
		return nil, e.setUpFailed(ctx, err)
	}
	sup := newSupport()
	if err := e.probeTable(sup); err != nil {
		return nil, err
	}
	if err := e.probeRefusals(sup, t); err != nil {
		return nil, err
	}
	return sup, e.probeWrites(ctx, sup, t)
}

// probeRefusals calls every command on the target. One that it refuses as a command that it does not execute is taken for
// such.
func (e *Engine) probeRefusals(sup *support, t *topology) error {
	cat := loadCatalog()
	g := newGenerator(0, t, texts(nodeID(nodeName), nodeID("p"), nodeID("q")), nil, 1)
	s := e.bed.sides[targetSide]
	for i := range cat.all {
		c := &cat.all[i]
		if c.handling.reason != "" || c.blocks && !c.keyed {
			sup.skipped[i] = c.handling.reason != ""
			continue
		}
		if sup.absent[i] || c.handling.scene && !probedScenes[c.Name] {
			continue
		}
		var b []byte
		calls := g.samples(c, func() [][]byte {
			g.f.at(placeOwned)
			if c.handling.scene {
				return sceneArgs(c, g.f.key())
			}
			return g.f.command(c)
		})
		for i := range calls {
			b = resp.AppendCommand(b, calls[i].argv...)
		}
		if err := s.probe.Write(b); err != nil {
			return err
		}
		s.probe.Begin()
		raw, ends, err := s.probe.Frames(len(calls), nil, nil)
		if err != nil {
			return fmt.Errorf("fuzz commands: asking about %s: %w", c.name(), err)
		}
		from := 0
		told := calls[:0]
		for i, end := range ends {
			frame := raw[from:end]
			from = end
			calls[i].failed = bytes.HasPrefix(frame, []byte(cause.NotExecuted))
			if calls[i].failed || frame[0] != byte(resp.Error) { // another error tells nothing
				told = append(told, calls[i])
			}
		}
		sup.learn(c, told)
	}
	return nil
}

// probeWrites plays every writing command on both sides, with data of every type to work on. Behind one that leaves other data on the
// target nothing more can be compared, so every stream would end there: what differs is handed over as a candidate, and streams leave
// it out.
func (e *Engine) probeWrites(ctx context.Context, sup *support, t *topology) error {
	cat := loadCatalog()
	g := newGenerator(0, t, texts(nodeID(nodeName), nodeID("p"), nodeID("q")), sup, 1)
	home := &t.groups[placeOwned][0]
	data := sup.data(home)
	w := &window{}
	for i := range cat.all {
		c := &cat.all[i]
		if !c.write || !c.handling.run || c.blocks || sup.absent[i] || sup.skipped[i] {
			continue
		}
		var tries [][]op
		for _, call := range g.samples(c, func() [][]byte { g.f.main, g.f.mix = home, false; return g.f.command(c) }) {
			w.reset(0, modeCount)
			if g.put(w, c, call.argv); w.len() > 0 {
				tries = append(tries, w.ops())
			}
		}
		d, err := e.trial(ctx, t, slices.Concat(data, slices.Concat(tries...)))
		if err != nil {
			return err
		}
		if d == nil {
			continue
		}
		var calls []call
		for _, try := range tries {
			ops := slices.Concat(data, try)
			d, err := e.trial(ctx, t, ops)
			if err != nil {
				return err
			}
			calls = append(calls, call{try[len(try)-1].argv, d != nil})
			if d == nil {
				continue
			}
			if e.known[d.cause()] == nil { // the case is short as it is, and shortening each would delay the first episode by minutes
				k := &finding{kind: faultKinds[d.fault][d.side], note: d.note(), c: caseOf(t, append(ops, d.after...), d.note(), 0)}
				e.known[d.cause()] = k
				e.queued = append(e.queued, triage.Candidate{Case: k.c, Kind: k.kind, Note: k.note, Small: true})
			}
		}
		sup.learn(c, calls)
	}
	return nil
}

// data are commands that make a key of each type in a group, as far as the target has it.
func (k *support) data(home *group) (out []op) {
	for f, words := range [...]string{
		famString: "SET - 5", famHash: "HSET - f1 1 f2 x", famList: "RPUSH - 1 2 a", famSet: "SADD - a b 1", famZset: "ZADD - 1 a 2 b", famStream: "XADD - 1-1 f v",
	} {
		argv := bytes.Fields([]byte(words))
		argv[1] = home.keys[f][0]
		if id := loadCatalog().lookup(argv).id; !k.absent[id] && !k.skipped[id] {
			out = append(out, op{argv: argv})
		}
	}
	return out
}

// trial plays ops and returns the first difference that leaves other data or connections behind, nil if there is none.
func (e *Engine) trial(ctx context.Context, t *topology, ops []op) (*difference, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p := &session{bed: e.bed, coverage: newCoverage(), pass: func(d *difference) bool { return d.harmless }}
	d, err := e.execute(ctx, p, t, ops)
	if d != nil || err != nil || p.tainted {
		return d, err
	}
	return p.keys(1, 0)
}

// probeTable asks the target for its command table. What it does not have is no part of any stream, and a candidate each.
func (e *Engine) probeTable(sup *support) error {
	cat := loadCatalog()
	question := []string{"COMMAND", "INFO"}
	for i := range cat.all {
		question = append(question, cat.all[i].name())
	}
	v, err := e.bed.sides[targetSide].probe.Do(question...)
	if err != nil {
		return fmt.Errorf("fuzz commands: COMMAND INFO: %w", err)
	}
	if len(v.Elems) != len(cat.all) {
		return nil // it has no such question: what it lacks the streams will show
	}
	for i := range cat.all {
		c := &cat.all[i]
		if entry := &v.Elems[i]; !entry.Nil && entry.Kind != resp.Null {
			continue
		}
		sup.absent[i], sup.skipped[i] = true, true
		d := difference{id: c.id, what: c.name(), answers: [2]string{"a reply", "-ERR unknown command"}}
		k := &finding{note: d.note(), kind: triage.Divergence, c: caseOf(bare(), []op{{argv: c.words}}, d.note(), 0)}
		e.known[d.cause()] = k
		e.queued = append(e.queued, triage.Candidate{Case: k.c, Kind: k.kind, Note: k.note, Small: true})
	}
	return nil
}

func tokensOf(args []arg) (out []string) {
	for i := range args {
		if len(args[i].token) > 0 {
			out = append(out, string(args[i].token))
		}
		out = append(out, tokensOf(args[i].kids)...)
	}
	return out
}

// probedScenes are the scenes that a target may not execute.
var probedScenes = map[string]bool{"fcall": true, "fcall_ro": true, "function|load": true, "eval": true, "eval_ro": true, "evalsha": true, "evalsha_ro": true}

func sceneArgs(c *command, key []byte) [][]byte {
	switch c.Name {
	case "function|load":
		return [][]byte{[]byte("FUNCTION"), []byte("LOAD"), []byte("REPLACE"), library}
	case "fcall", "fcall_ro":
		return [][]byte{c.words[0], []byte("f"), []byte("1"), key}
	case "evalsha", "evalsha_ro":
		return [][]byte{c.words[0], digestOf(scripts[0]), []byte("1"), key}
	}
	return [][]byte{c.words[0], []byte("return 1"), []byte("1"), key}
}
