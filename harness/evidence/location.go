package evidence

import "fmt"

// Location is a function in which to look for the fault behind a cause. It is a hint, and no verdict depends on it.
type Location struct {
	Function string `json:"function"`
	// File is a path from the top of the target's repository. With [FromSource] it is the name of a file of Redis, and Line is zero.
	File  string `json:"file"`
	Line  int    `json:"line,omitempty"`
	Basis Basis  `json:"basis"`
}

// Basis says why a location is named.
type Basis string

// The values of [Basis].
const (
	FromChange Basis = "changed" // it has changed since the base commit, and the failing cases have run the change
	FromMirror Basis = "mirror"  // it is the bundled node's counterpart of a function that the case is about
	FromSource Basis = "source"  // it is the function of Redis that the case is about
)

// String returns the location as editors and terminals link it: "src/cluster.c:1042 getNodeByQuery".
func (l Location) String() string {
	if l.Basis == FromSource {
		return fmt.Sprintf("Redis's %s %s", l.File, l.Function)
	}
	return fmt.Sprintf("%s:%d %s", l.File, l.Line, l.Function)
}

// Where returns the locations of an entry, the best first. A change that any of its causes has run says more than the source of a case.
func (e Hits) Where() []Location {
	for _, h := range e {
		if where := h.Of.Where; where != nil && where[0].Basis == FromChange {
			return where
		}
	}
	return e[0].Of.Where
}
