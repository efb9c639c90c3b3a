package check

import (
	"slices"
	"testing"
)

// The lines are from Valkey 9.1.2.
func TestApplied(t *testing.T) {
	const log = `5:M 15 Jan 2027 08:00:03.224 # == CRITICAL == This server is sending an error to its AOF-loading-client: 'No such slot migration job' after processing the command 'cluster|syncslots'
5:M 15 Jan 2027 08:00:03.224 * DB loaded from append only file: 0.000 seconds
5:S 15 Jan 2027 08:00:04.100 # == CRITICAL == This replica is sending an error to its primary: 'Target node is not a master' after processing the command 'cluster|setslot'
`
	var got []string
	for _, v := range Applied("n0", log) {
		got = append(got, v.Cause)
	}
	if want := []string{"a node fails on cluster|syncslots from its append-only file", "a node fails on cluster|setslot from its master"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
