package bugs

import "slices"

// EmptyConsumerIsNotReplicated names the bug for which a history creates each consumer before it uses it.
const EmptyConsumerIsNotReplicated = "empty-consumer-is-not-replicated"

// Unreplicated returns the bugs by which a command can leave a replica different from its master.
func (ds Detectors) Unreplicated(argv [][]byte) (names []string) {
	for _, d := range ds {
		if len(argv) > 0 && d.unreplicated != nil && d.unreplicated(argv) {
			names = append(names, d.name)
		}
	}
	return names
}

// readsPending matches an XREADGROUP with another ID than ">".
func readsPending(argv [][]byte) bool {
	at := index(argv, "STREAMS")
	if !is(argv[0], "XREADGROUP") || at < 0 {
		return false
	}
	keysAndIDs := argv[at+1:]
	return slices.ContainsFunc(keysAndIDs[len(keysAndIDs)/2:], func(id []byte) bool { return !is(id, ">") })
}

// trimsWithinANode matches an approximate trim that deletes single entries.
func trimsWithinANode(argv [][]byte) bool {
	byReference := index(argv, "ACKED") > 0 || index(argv, "DELREF") > 0
	return is(argv[0], "XTRIM", "XADD") && index(argv, "~") > 0 && byReference
}

// storesTies matches a SORT that stores its result, and has no rule for equal weights.
func storesTies(argv [][]byte) bool {
	return is(argv[0], "SORT") && index(argv, "BY") > 0 && index(argv, "ALPHA") > 0 && index(argv, "STORE") > 0
}
