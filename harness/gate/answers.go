package gate

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
)

// Any is the name, after recorded:, of the answers of all real servers together.
const Any = "any"

// ownSet is the name of the answers in the cases.
const ownSet = oracle.BaselineProduct + "-" + oracle.BaselineVersion

// answersOf returns the set of answers that the oracle names, or the built-in set for its version. It returns nil for Redis 8.6.3, whose
// answers are in the cases.
func answersOf(c *choose.Choice) (*witness.Set, error) {
	if c.Recorded() {
		if c.Spec.Set == "" || c.Spec.Set == Any || c.Spec.Set == ownSet {
			return nil, nil
		}
		return witness.Open(c.Spec.Set)
	}
	return witness.Of(c.Identity)
}

// Lay returns the cases with the oracle's answers as their expected blocks.
func (s *Sides) Lay(list []*scenario.Case) []*scenario.Case {
	if s.Set == nil {
		return list
	}
	out := make([]*scenario.Case, len(list))
	for i, c := range list {
		out[i] = s.Set.Lay(c)
		if !s.IsRecordedBuild() { // any other build is asked
			out[i].Inconsistent, out[i].Overrides = false, nil
		}
		if s.Pair {
			out[i].Unrecorded, out[i].UnrecordedFrom = "", 0
		}
	}
	return out
}

// IsRecordedBuild reports whether the oracle is a recording, or Debian's build of the very release that one was made from. Neither of
// two builds counts as that.
func (s *Sides) IsRecordedBuild() bool {
	if s.Oracle == nil {
		return true
	}
	id := s.Oracle.Identity()
	return !s.Pair && id.Short() == s.Recorded() && (strings.HasPrefix(id.Source, "debian ") || strings.Contains(id.Source, " of debian "))
}

// Recorded names the server whose answers are used if there is no live oracle.
func (s *Sides) Recorded() string {
	if s.Set != nil {
		return s.Set.Server
	}
	if s.Any != nil {
		return anyServer
	}
	return oracle.BaselineProduct + " " + oracle.BaselineVersion
}

// anyServer stands for the reference in messages about a run with [Any].
const anyServer = "any real server"
