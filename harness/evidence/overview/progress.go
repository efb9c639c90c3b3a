package overview

import "github.com/slotdiff/slotdiff/harness/verdict/outcome"

// Progress relates a run to earlier ones of the same servers. It is zero for the first.
type Progress struct {
	// Cases counts the cases of the run that have an earlier result.
	Cases int `json:"cases"`
	// Changes has what has become of the causes in those cases.
	Changes []Change `json:"changes,omitempty"`
	// Kept has the last answers of the KeptCases cases that a partial run has left out. They complete its compatibility table.
	Kept      outcome.Answers `json:"kept_answers,omitempty"`
	KeptCases int             `json:"kept_cases,omitempty"`
	// KeptLacks has the causes of those that could not run for a missing feature.
	KeptLacks []string `json:"kept_lacks,omitempty"`
	// SameBefore is how many answers of the same table equaled the reference's before the run.
	SameBefore int `json:"same_before"`
}

// Change is what has become of a cause in some cases.
type Change struct {
	Trend Trend    `json:"trend"`
	Title string   `json:"title"`
	Cases []string `json:"cases"`
}

// Trend compares a difference with the last result of its case.
type Trend string

// These are the trends.
const (
	NewlyWrong Trend = "newly wrong"
	NewlyRight Trend = "newly right"
	// WrongOtherwise is a new difference in a step that had another one.
	WrongOtherwise Trend = "wrong in another way"
	// NewlyReached is a difference in a step that the case did not get to before, and NotReached is the reverse.
	NewlyReached Trend = "newly reached and wrong"
	NotReached   Trend = "no longer reached"
	StillWrong   Trend = "still wrong"
)

// Trends lists them all, in the order in which reports show them.
func Trends() []Trend {
	return []Trend{NewlyWrong, NewlyRight, WrongOtherwise, NewlyReached, NotReached, StillWrong}
}
