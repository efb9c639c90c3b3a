package sweep

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// addNearMisses repeats each CLUSTER command that names a node, with an id that is one character too long.
func (v *variant) addNearMisses() (added bool) {
	for i, st := range slices.Backward(verb.Read(v.c)) {
		_, isCommand := st.Op.(*verb.Command)
		at := slices.IndexFunc(st.Step.Words, isNodeID)
		if isCommand && at >= 0 && strings.HasPrefix(verb.Describe(v.c, st.Step), "CLUSTER ") {
			miss := st.Step.Clone()
			miss.Expect = nil
			miss.Words[at].Parts = append(slices.Clip(miss.Words[at].Parts), scenario.Part{Lit: "-"})
			v.insert(i+1, miss)
			added = true
		}
	}
	return added
}

const nodeIDLength = 40

func isNodeID(w scenario.Word) bool {
	if s, literal := w.Literal(); literal {
		return len(s) == nodeIDLength
	}
	return len(w.Parts) == 1 && w.Parts[0].Ref.Field == "id"
}
