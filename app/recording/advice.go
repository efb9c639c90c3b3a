package recording

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// VariesError lists the steps whose answers differ between runs, each with advice on how to make it stable.
type VariesError struct {
	path    string
	varying []variation
}

// The error shows this many steps, and this many lines of a block.
const maxSteps, maxLines = 5, 20

func (e *VariesError) Error() string {
	var b strings.Builder
	for _, v := range e.varying[:min(maxSteps, len(e.varying))] {
		fmt.Fprintf(&b, "%s:%d: Redis's answer varies: %s\n", e.path, v.line, safetext.Cut(strings.ReplaceAll(v.step.Text(), "\n",
			" / "), 200))
		v.writeAnswers(&b)
		v.writeAdvice(&b)
	}
	if more := len(e.varying) - maxSteps; more > 0 {
		fmt.Fprintf(&b, "%s: %d more steps vary\n", e.path, more)
	}
	return b.String() + e.path + " was not changed"
}

// writeAnswers shows the first line that differs, and how many runs gave each value.
func (v *variation) writeAnswers(b *strings.Builder) {
	for i := 0; ; i++ {
		var values []string
		count := map[string]int{}
		for _, a := range v.answers {
			value := "(end of the answer)"
			if i < len(a) {
				value = strings.TrimSpace(a[i])
			}
			if count[value]++; count[value] == 1 {
				values = append(values, value)
			}
		}
		if len(values) == 1 && slices.ContainsFunc(v.answers, func(a []string) bool { return i < len(a) }) {
			continue
		}
		for _, value := range values {
			fmt.Fprintf(b, "  %d of %d runs: %s\n", count[value], len(v.answers), safetext.Cut(value, 200))
		}
		return
	}
}

func (v *variation) writeAdvice(b *strings.Builder) {
	block := func(lines ...string) {
		for _, l := range lines[:min(maxLines, len(lines))] {
			b.WriteString("    " + safetext.Cut(l, 200) + "\n")
		}
		if len(lines) > maxLines {
			b.WriteString("    ...\n")
		}
	}
	masked := mask.Generalize(v.answers)
	switch q := v.query; {
	case v.isCondition:
		b.WriteString("  Redis does not always meet this condition. Allow more time, or ask only for what every run reaches:\n")
		block(masked...)
	case v.settled != nil && q.repeatable:
		b.WriteString("  All runs agree a few seconds later. Replace the step with a wait:\n")
		block(slices.Concat([]string{"wait " + q.conn + " within=10s", q.text, "----"}, v.settled)...)
	case v.settled != nil:
		b.WriteString("  All runs agree a few seconds later. Before this step, wait for the state that it needs.\n")
	default:
		b.WriteString("  Mask what varies with this expected block, or let record --mask write it:\n")
		block(masked...)
	}
	mentionsEpoch := func(l string) bool { return mask.HasPlaceholder(l) && strings.Contains(strings.ToLower(l), "epoch") }
	if v.settled == nil && slices.ContainsFunc(masked, mentionsEpoch) {
		b.WriteString(
			"  Random node ids decide epoch collisions. To avoid them, use CLUSTER SET-CONFIG-EPOCH on each node before it meets others.\n")
	}
}

// query is a step that is a command or a snapshot, in the form in which a "wait" step would repeat it.
type query struct {
	node, conn, text string // conn is NODE or NODE/CONN; node is empty if the step is no query
	repeatable       bool   // it changes nothing
}

func queryOf(r *verb.Reading) query {
	s := r.Step
	first, _, _ := strings.Cut(s.Text(), "\n")
	switch op := r.Op.(type) {
	case *verb.Command:
		node, _ := s.Conn()
		_, text, _ := strings.Cut(first, s.Actor+" ")
		return query{node: node, conn: s.Actor, text: text, repeatable: isQuery(op.Words)}
	case *verb.Snapshot:
		node := s.Words[0].String()
		return query{node: node, conn: node, text: "snapshot " + s.Words[1].String(), repeatable: true}
	}
	return query{}
}

// reports are the commands that change nothing although they lack the readonly flag.
var reports = []string{
	"info", "role", "cluster|info", "cluster|nodes", "cluster|slots", "cluster|shards", "cluster|links", "cluster|replicas",
	"cluster|slaves",
	"cluster|countkeysinslot", "cluster|getkeysinslot", "cluster|count-failure-reports", "cluster|slot-stats", "client|list", "config|get",
	"pubsub|channels", "pubsub|numsub", "pubsub|shardchannels", "pubsub|shardnumsub",
}

func isQuery(words []scenario.Word) bool {
	var argv [][]byte
	for _, w := range words {
		argv = append(argv, []byte(w.String()))
	}
	cmd := table.Lookup(argv)
	return cmd != nil && (cmd.Has(table.ReadOnly) || slices.Contains(reports, cmd.Name))
}
