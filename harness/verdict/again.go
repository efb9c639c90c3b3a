package verdict

import "fmt"

// Again says how often a result came again when its case was played again, alone.
type Again struct {
	Plays int
	Came  int // of Plays: those that did not pass either
	// First is the result that did not come again, where it does not count: the case is unsteady, and the result that
	// has this Again is that of the last play. Nil where the first result stands.
	First *Result
}

func (a *Again) String() string { return fmt.Sprintf("%d of %d", a.Came, a.Plays) }

// Unsteady is what came of an unsteady case first, and how often it came again; empty where the case is steady or was
// played once.
func (r *Result) Unsteady() string {
	if r.Again == nil || r.Again.First == nil {
		return ""
	}
	return fmt.Sprintf("%s: %s; reproduced in %s retries", r.Again.First.Verdict, r.Again.First.Cause, r.Again)
}
