package outcome

// TrialsFile is the name under which the trials of a case or a finding are saved.
const TrialsFile = "samples.jsonl"

// Trials are the tables from which the judge has derived outcomes.
type Trials []struct {
	JSON []byte
	// ReferenceFailed is set if the table names a failure of the reference, which may have to stay private.
	ReferenceFailed bool
	// FailedAt has the lines of the case at which the reference has crashed, hung or broken an invariant. Zero stands for its end.
	FailedAt []int
	// UnprovenAt has the line at which the target has, if the trial has not ruled that new.
	UnprovenAt []int
}

// Text returns a line for each trial. If public is set, it leaves out those in which the reference has failed.
func (trials Trials) Text(public bool) (text []byte) {
	for _, t := range trials {
		if !public || !t.ReferenceFailed {
			text = append(append(text, t.JSON...), '\n')
		}
	}
	return text
}

// Shipped is what a public report says in place of a failure of the reference.
const Shipped = "a failure that has shipped"

// MayHaveShipped is what it says in place of a failure of the target that is not known to be in that build alone.
const MayHaveShipped = "a failure that may have shipped"
