package execute

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/diff"
	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Between two builds, a case is only an input. Its expected blocks only say when a wait is over, so an answer that departs from a block is not wrong
// in itself.

// sightings are the latest answers of the sides in a wait. They are nil unless the sides are two builds.
type sightings struct {
	mu   sync.Mutex
	last map[*side][]string
	// isRecorded is set if the time that Redis needs for the wait is known, and usual is that time.
	isRecorded bool
	usual      time.Duration
}

// steadyFor returns how long an answer must stay the same before a wait may end with it.
func (v *sightings) steadyFor() time.Duration {
	if v == nil {
		return minWait
	}
	return minWait + v.usual
}

// change notes that a side's answer in a wait has changed. The words in which the old answer differed from the expected block (its gap) are then
// known not to be permanent.
func (v *sightings) change(c *call, from, to []string) {
	if v == nil {
		return
	}
	c.noteGap(from, gapCloses)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.last[c.side] = to
}

// settled reports whether a wait of two builds ends without reaching the expected block. Both sides must show the same answer, and that answer must
// have been steady for a while (isSteady). Usually the wait's time must also be over, because a slow build may yet change its answer. The wait ends
// earlier if:
//   - the answer is the block with further fields, so that nothing is left to wait for
//   - the same gap (the words in which the answer differs from the block) has ended several waits and has never closed
//   - the builds have already missed something that the case relies on, so that its later waits are about a state that they are not in
func (v *sightings) settled(c *call, seen []string, isSteady, over bool) bool {
	if v == nil {
		return false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, other := range v.last {
		if !slices.Equal(other, seen) {
			return false
		}
	}
	if isSteady && v.isRecorded && addsOnlyFields(seen, c.Step.Expect) {
		return true
	}
	isProof := over && !c.side.limit.provesNothing
	isVain := c.side.adrift || c.noteGap(seen, 0) >= enoughTimeouts
	if !isProof && !isVain || !isSteady {
		return false
	}
	c.side.adrift = true
	if isProof {
		c.noteGap(seen, 1)
	}
	return true
}

// aggregateHead matches the first line of an array or a map, which has its length.
var aggregateHead = lazyre.New(`^ *[*%]\d+$`)

// addsOnlyFields reports whether an answer is the aggregate that a block expects, with further fields in its elements. A further element, or a line
// that names a member of the cluster, may yet go away, and is no such field.
func addsOnlyFields(seen, want []string) bool {
	if len(want) == 0 || len(seen) <= len(want) {
		return false
	}
	if !aggregateHead.MatchString(want[0]) || seen[0] != want[0] {
		return false
	}
	want = slices.DeleteFunc(slices.Clone(want), aggregateHead.MatchString)
	for _, line := range seen {
		if len(want) > 0 && line == want[0] {
			want = want[1:]
		} else if strings.Contains(line, "$") {
			return false
		}
	}
	return len(want) == 0
}

// gapCloses is added to the count of a gap (see [call.noteGap]) once an answer with that gap has changed, which shows that waiting can help. It
// outweighs any number of waits that have ended with that gap.
const gapCloses = -1 << 20

// noteGap adds n to the count of the gap between an answer and the expected block, and returns the new count. A gap is the words that only one of the
// two has, such as a flag that a build gives every node.
func (c *call) noteGap(seen []string, n int) int {
	w := c.side.waits
	if w == nil || seen == nil {
		return 0
	}
	key := strings.Join(diff.Words(seen, c.Step.Expect), " ")
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.gaps == nil {
		w.gaps = map[string]int{}
	}
	w.gaps[key] = max(gapCloses, w.gaps[key]+n)
	return w.gaps[key]
}

// allHaveSurplus reports whether every side has sent a surplus reply after its reply to a command. The surplus is then no difference. The sides are
// checked again here, because only one surplus reply may have arrived by the end of the step.
func (l *Lockstep) allHaveSurplus(st *verb.Reading) bool {
	return !slices.ContainsFunc(l.sides, func(s *side) bool {
		n := s.nodes[st.Actor]
		return n == nil || n.conns[st.Conn].Closed() || !n.conns[st.Conn].Surplus(true)
	})
}

// filtered returns the fields of a reply that the step's filter leaves out, so that two builds can be compared in those too. It returns nil in other
// runs.
func (s *side) filtered(st *verb.Reading, out Output) *verdict.Filtered {
	q := verb.QuestionOf(st.Op)
	if s.referenceKind != refkind.OtherBuild || out.whole == nil || q == nil {
		return nil
	}
	others := slices.DeleteFunc(fieldNames(*out.whole), func(name string) bool { return slices.Contains(q.Fields, name) })
	v, err := keepFields(*out.whole, others)
	if err != nil || len(others) == 0 {
		return nil
	}
	lines, _ := mask.Apply(mask.Context{Kind: out.Kind}, s.names.FoldLines(valueLines(v, others)))
	return &verdict.Filtered{Command: out.Kind, Lines: lines}
}

// fieldNames lists the names of the fields in a reply that a step's filter could select.
func fieldNames(v resp.Value) (names []string) {
	for line := range strings.Lines(string(v.Str)) {
		if name, _, ok := strings.Cut(line, ":"); ok {
			names = append(names, name)
		}
	}
	if v.Kind == resp.Map {
		v.Elems = []resp.Value{v}
	}
	for _, entry := range v.Elems {
		for pair := range slices.Chunk(entry.Elems, 2) {
			names = append(names, string(pair[0].Str))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// noteDeparture notes whether an answer departs from what the case file expects, and whether the side has missed something, so that later steps may
// wait in vain.
func (s *side) noteDeparture(st *verb.Reading, a *verdict.Answer) {
	written, silent := st.Step.Original(), slices.Contains(a.Lines, verb.Nothing)
	s.departed = s.departed || silent || written != nil && !slices.Equal(a.Lines, written)
	missed := silent && !verb.Has[*verb.Command](st) && !slices.Contains(written, verb.Nothing)
	s.adrift = s.adrift || s.referenceKind == refkind.OtherBuild && written != nil && (missed || a.NoCommand && !panel.IsError(written))
}

// answersWith reports whether a step's error counts as the side's answer, instead of as an error of the harness. That happens only between two
// builds. Once a side has departed from the case's expected answers, a step may need something that is not there, such as a link. Starting a server
// needs nothing from earlier steps.
func (s *side) answersWith(st *verb.Reading, err error) bool {
	return s.referenceKind == refkind.OtherBuild && (causedByServer(err) || s.departed && st.Err == nil && !verb.Has[*verb.StartNode](st))
}
