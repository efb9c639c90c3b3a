package bugs

import "slices"

// This file has the predicates of the bugs by which Redis checks other keys than a command uses.

// callOf returns the words of one of some commands, also where they follow COMMAND GETKEYS, ACL DRYRUN or a script. It returns nil if there are none.
func callOf(argv [][]byte, commands ...string) [][]byte {
	at := index(argv, commands...)
	if at < 0 || (at > 0 && !is(argv[0], "COMMAND", "ACL", "EVAL", "EVAL_RO", "FCALL", "FCALL_RO")) {
		return nil
	}
	return argv[at:]
}

// storesTwice reports whether SORT or GEORADIUS has more than one word that names a destination.
func storesTwice(argv [][]byte) bool {
	call := callOf(argv, "SORT", "GEORADIUS", "GEORADIUSBYMEMBER")
	return len(slices.DeleteFunc(slices.Clone(call), func(arg []byte) bool { return !is(arg, "STORE", "STOREDIST") })) > 1
}

// hidesStreams reports whether the key specification of XREAD or XREADGROUP finds keys, and they are not those that the command reads. The
// specification takes the first half of what follows the first STREAMS.
func hidesStreams(argv [][]byte) bool {
	call := callOf(argv, "XREAD", "XREADGROUP")
	searchFrom := 1
	if call != nil && is(call[0], "XREADGROUP") {
		searchFrom = 4
	}
	if len(call) <= searchFrom {
		return false
	}
	found := index(call[searchFrom:len(call)-1], "STREAMS")
	if found < 0 {
		return false
	}
	found += searchFrom
	keysAndIDs := len(call) - found - 1
	return streamsOption(call) != found || (keysAndIDs > 1 && keysAndIDs%2 != 0)
}

// streamsOption returns the index of the STREAMS that ends the options of a call, or -1 if they are malformed.
func streamsOption(call [][]byte) int {
	for i := 1; i < len(call); i++ {
		switch {
		case is(call[i], "STREAMS"):
			return i
		case is(call[i], "GROUP"):
			i += 2
		case is(call[i], "COUNT", "BLOCK", "CLAIM"):
			i++
		case !is(call[i], "NOACK"):
			return -1
		}
	}
	return -1
}
