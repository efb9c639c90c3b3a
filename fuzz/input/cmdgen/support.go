package cmdgen

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// Support says what streams leave out for a target. The probe fills it before the first episode and it never changes afterward, so that
// a stream depends only on its seed. The slices are indexed by command id.
type Support struct {
	Catalog *Catalog
	// Lacks holds the features whose commands are not sent.
	Lacks feature.Set
	// Absent marks the commands that are never sent.
	Absent []bool
	// Skipped marks the commands that are not executed: only their arity, keys and routing are compared. It includes the absent ones.
	Skipped []bool
	// Forbidden holds the options that a command is executed without.
	Forbidden [][]string
	// Unread marks the commands that are not used to compare the state, because they differ even for equal data.
	Unread []bool
	// Directives holds what episodes may draw.
	Directives []Directive
	// Reference detects the inputs that the oracle is known to get wrong.
	Reference bugs.Detectors
	// ActiveExpiry is set if a server may delete an expired key at any time.
	ActiveExpiry bool
	// HidesBlocked is set if INFO does not count blocked clients, so that a stream cannot wait for a client to block.
	HidesBlocked bool
}

// NewSupport returns the support of a target that has every command.
func NewSupport() *Support { return SupportOf(LoadCatalog()) }

// SupportOf returns the support of a target that has every command of a catalog.
func SupportOf(cat *Catalog) *Support {
	n := len(cat.All)
	return &Support{
		Catalog: cat, Absent: make([]bool, n), Skipped: make([]bool, n), Forbidden: make([][]string, n), Unread: make([]bool, n),
		Reference: bugs.Detect(oracle.Identity{Product: "redis", Version: oracle.BaselineVersion}),
	}
}

// Omit marks a command as one that is never sent.
func (sup *Support) Omit(c *Command) { sup.Absent[c.ID], sup.Skipped[c.ID] = true, true }

// Has reports whether the command with a name such as "cluster|info" may be sent.
func (sup *Support) Has(name string) bool { return !sup.Absent[sup.Catalog.ByName[name].ID] }

// omits reports whether a call must not be sent. id may be NoCommand.
func (sup *Support) omits(id uint16, argv [][]byte) bool {
	lacksFeature := sup.Lacks != 0 && FeatureOf(argv)&sup.Lacks != 0
	lacksCommand := id != NoCommand && sup.Absent[id]
	if lacksCommand || lacksFeature {
		return true
	}
	return sup.ActiveExpiry && expiredAlready(argv) // a timer would decide when the key is deleted
}

// FeatureOf returns the features that a call needs.
func FeatureOf(argv [][]byte) feature.Set {
	if len(argv) == 1 {
		return feature.OfCommand(string(argv[0]), "")
	}
	return feature.OfCommand(string(argv[0]), string(argv[1]))
}

// Call is one sample of a command in the probe.
type Call struct {
	Argv   [][]byte
	Failed bool
}

// Learn forbids the options with which most calls of a command failed. If no option explains the failures, the command is skipped.
func (sup *Support) Learn(c *Command, calls []Call) {
	words := tokensOf(c.args)
	for slices.ContainsFunc(calls, func(c Call) bool { return c.Failed }) {
		blamed, highest := "", 0.5
		for _, w := range words {
			failed, all := 0, 0
			for _, call := range calls {
				if hasOption(call.Argv, w) {
					all++
					if call.Failed {
						failed++
					}
				}
			}
			if share := float64(failed) / float64(max(1, all)); share > highest {
				blamed, highest = w, share
			}
		}
		calls = slices.DeleteFunc(calls, func(c Call) bool { return blamed != "" && hasOption(c.Argv, blamed) })
		if blamed == "" || len(calls) == 0 {
			sup.Skipped[c.ID], sup.Forbidden[c.ID] = true, nil
			return
		}
		sup.Forbidden[c.ID] = append(sup.Forbidden[c.ID], blamed)
	}
}
