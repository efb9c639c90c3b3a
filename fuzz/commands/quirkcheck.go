package commands

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// One in quirkCheckEvery episodes ends with the quirk checks.
const quirkCheckEvery = 16

// quirkCheck sends an input that streams leave out, to see whether the oracle still has the bug and whether the target shares it.
// Its name is that of a row of the table of bugs.
type quirkCheck struct {
	name string
	// of is the command that has the bug.
	of string
	// commands are sent in one write. The keys k and l are in different slots of the node.
	commands func(k, l string) [][]string
	// faulty reports whether the replies show the bug.
	faulty func(replies []resp.Value, k string) bool
}

var quirkChecks = []quirkCheck{
	{"pfmerge-without-sources", "PFMERGE", func(k, l string) [][]string {
		return [][]string{{"MULTI"}, {"PFMERGE", k}, {"SET", l, "1"}, {"EXEC"}, {"CLUSTER", "COUNTKEYSINSLOT", itoa16(slot.Of([]byte(k)))}}
	}, func(r []resp.Value, _ string) bool { // a server that finds the key refuses the transaction, whose keys are in two slots
		return len(r) != 5 || (!r[3].IsError() && r[4].Int != 1)
	}},
	{bugs.SortStaleErrno, "SORT_RO", func(k, l string) [][]string {
		return [][]string{{"RPUSH", k, "1.5", "0.5"}, {"XRANGE", l, "99999999999999999999", "+"}, {"SORT_RO", k}}
	}, func(r []resp.Value, _ string) bool { return len(r) != 3 || r[2].IsError() }},
	{"auth-behind-unwritten-reply", "AUTH", func(string, string) [][]string {
		return [][]string{{"PING"}, {"AUTH", "nobody", "x"}, {"PING"}}
	}, func(r []resp.Value, _ string) bool { return len(r) != 3 }},
	{"set-get-hash-ill-formed", "SET", func(k, _ string) [][]string {
		return [][]string{{"SET", k, "v"}, {"SET", k, "w", "IFDEQ", "x", "GET"}}
	}, func(r []resp.Value, _ string) bool { return len(r) != 2 }},
	{"hsetex-field-twice", "HSETEX", func(k, _ string) [][]string {
		return [][]string{{"HSETEX", k, "PX", "100000000", "FIELDS", "2", "f", "1", "f", strings.Repeat("x", 65)}, {"HLEN", k}}
	}, func(r []resp.Value, _ string) bool { return len(r) != 2 || r[1].Int != 1 }},
}

// quirkCheck runs every check on both sides. It returns a token for each bug that the oracle still has, and queues a candidate for each
// that the target has, if that is another product. The sides cannot be compared afterward, so both are stopped.
func (e *Engine) quirkCheck(ctx context.Context, ep *episode) (tokens []string, err error) {
	owned := ep.topo.Groups[cmdgen.PlaceOwned]
	own := e.opts.Oracle.Identity().Product != e.opts.Target.Identity().Product
	for _, s := range e.bed.sides {
		for _, g := range owned[:2] { // the stream may have taken slots away
			k := "{" + g.Tag + "}quirk"
			if v, err := s.admin.Pipeline([]string{"FLUSHALL"}, []string{"SET", k, "v"}, []string{"DEL", k}); err != nil || v[1].IsError() {
				return nil, ctx.Err() // the next set-up finds a server that has failed
			}
		}
	}
	defer e.bed.stopSides()
	for i, h := range quirkChecks {
		k, l := "{"+owned[0].Tag+"}quirk"+itoa16(uint16(i)), "{"+owned[1].Tag+"}quirk"
		commands := h.commands(k, l)
		for side, s := range e.bed.sides {
			if s.node == nil || client.Ended(s.node) != nil {
				continue
			}
			replies, rerr := s.repliesTo(commands)
			wrong := rerr != nil || h.faulty(replies, k)
			switch {
			case ctx.Err() != nil:
				return tokens, ctx.Err()
			case wrong && side == oracleSide:
				tokens = append(tokens, "quirk:"+h.name)
			case wrong && own && !slices.ContainsFunc(replies, isNotExecuted) && e.reports(cmdgen.Texts(h.of)):
				var ops []cmdgen.Op
				for _, c := range commands {
					ops = append(ops, cmdgen.Op{Argv: cmdgen.Texts(c...)})
				}
				note := "target: has the Redis bug " + h.name
				c := caseOf(cmdgen.OwnsAll().WithConfig(ep.topo.Config), ops, note, ep.seed)
				e.queued = append(e.queued, triage.Candidate{Case: c, Kind: cause.Invariant, Note: note, Small: true})
			}
		}
	}
	return tokens, nil
}

// isNotExecuted reports whether a reply, or a part of it, says that the target does not execute the command.
func isNotExecuted(v resp.Value) bool {
	return isUnknown(v) || slices.ContainsFunc(v.Elems, isNotExecuted)
}

// repliesTo sends commands and a marker in one write, and returns the replies before the marker's. A correct server sends one for each
// command.
func (s *side) repliesTo(commands [][]string) ([]resp.Value, error) {
	c, err := s.dial()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	const mark = "the end of the check"
	var b []byte
	for _, cmd := range append(commands, []string{"ECHO", mark}) {
		b = resp.AppendCommandStrings(b, cmd...)
	}
	if err := c.Write(b); err != nil {
		return nil, err
	}
	raw, ends, err := c.Frames(0, []byte(mark+"\r\n"), nil)
	if err != nil {
		return nil, err
	}
	var out []resp.Value
	for i := range len(ends) - 1 {
		v, _, err := resp.Parse(cmdgen.FrameAt(raw, ends, i))
		if err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, nil
}

func itoa16(n uint16) string { return strconv.Itoa(int(n)) }
