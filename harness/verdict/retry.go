package verdict

import "fmt"

// Retries counts the retries of a case that did not pass. Each retry runs alone.
type Retries struct {
	Plays int // the number of retries
	Came  int // the retries that did not pass either
	// Rates says how often each of two builds has shown it. It is empty in other runs.
	Rates string
	// First is the first result of a flaky case. It does not count; the result that holds these counts is that of the last retry. First is
	// nil if the first result counts.
	First *Result
}

func (a *Retries) String() string { return fmt.Sprintf("%d of %d", a.Came, a.Plays) }

// Flaky describes the first result of a flaky case and how often it reproduced. It is empty if the case is not flaky.
func (r *Result) Flaky() string {
	if r.Again == nil || r.Again.First == nil {
		return ""
	}
	if r.Again.Rates != "" {
		return fmt.Sprintf("%s: %s; %s", r.Again.First.Verdict, r.Again.First.Cause, r.Again.Rates)
	}
	return fmt.Sprintf("%s: %s; reproduced in %s retries", r.Again.First.Verdict, r.Again.First.Cause, r.Again)
}
