package check

import (
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
)

// Promotion is a replica that has become a master without being asked to.
type Promotion struct {
	Name string
	// Barred is set if cluster-replica-no-failover is enabled.
	Barred bool
	// CutOff is how long the replica had certainly had no contact with its master, and MaxAge how old its data may be. Zero is no limit.
	CutOff, MaxAge time.Duration
	// Offset is how far it had replicated, or zero. Rivals has the same for the replicas that could have run for election instead, and did not
	// request votes first.
	Offset uint64
	Rivals map[string]uint64
}

// MaxAge returns how long a replica may be without its master and still replace it (cluster_legacy.c:clusterHandleSlaveFailover).
func MaxAge(timeout, pingPeriod time.Duration, validityFactor int) time.Duration {
	if validityFactor == 0 {
		return 0
	}
	return pingPeriod + timeout*time.Duration(1+validityFactor)
}

// ageSlack allows for a server that measures the age in whole seconds.
const ageSlack = 1500 * time.Millisecond

// Check checks that the right replica was promoted.
func (p *Promotion) Check() *record.Violation {
	if p.Barred {
		return record.Violated(record.Elects, "a replica replaces its master in spite of cluster-replica-no-failover", "%s", p.Name)
	}
	if p.MaxAge > 0 && p.CutOff > p.MaxAge+ageSlack {
		return record.Violated(record.Elects, "a replica is elected although its data is too old",
			"%s was cut off from its master for %.1f s, and the limit is %v", p.Name, p.CutOff.Seconds(), p.MaxAge).AsPolicy()
	}
	for _, rival := range slices.Sorted(maps.Keys(p.Rivals)) {
		if p.Offset > 0 && p.Rivals[rival] > p.Offset {
			return record.Violated(record.Elects, "a replica is elected although another has more data",
				"%s is at offset %d, and %s at %d", p.Name, p.Offset, rival, p.Rivals[rival]).AsPolicy()
		}
	}
	return nil
}
