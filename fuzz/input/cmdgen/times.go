package cmdgen

import (
	"slices"
	"strconv"
)

// The two servers run a command at different moments, so nothing may expire during an episode. This file finds commands that risk it.

// shortestTTL is the shortest time to live in a stream: more than two hours, even in milliseconds.
const shortestTTL = 8_640_000

// expiresSoon reports whether a command may set a short time to live. A wrong key count does that when it turns a key named PX and its
// value into an option.
func expiresSoon(argv [][]byte) bool {
	for i := 2; i+1 < len(argv); i++ {
		if isOption(argv[i], "EX") || isOption(argv[i], "PX") {
			if n, err := strconv.Atoi(string(argv[i+1])); err == nil && n > 0 && n < shortestTTL {
				return true
			}
		}
	}
	return false
}

// expiredAlready reports whether a command may store a key that has expired already. Active expiry deletes such a key at a random time.
func expiredAlready(argv [][]byte) bool {
	const year2050 = 2_524_608_000
	for i := 2; i+1 < len(argv); i++ {
		if seconds := isOption(argv[i], "EXAT"); seconds || isOption(argv[i], "PXAT") {
			n, err := strconv.ParseInt(string(argv[i+1]), 10, 64)
			before2050 := n < year2050 || !seconds && n < 1000*year2050
			if err == nil && n > 0 && before2050 {
				return true
			}
		}
	}
	return false
}

// comparesTTLs reports whether a command sets a relative TTL with GT or LT. Two equal TTLs may be set in the same millisecond on one side
// only.
func comparesTTLs(c *Command, argv [][]byte) bool {
	switch c.Name {
	case "expire", "pexpire", "hexpire", "hpexpire":
		return hasOption(argv, "GT", "LT")
	}
	return false
}

// timed reports whether a command always has a time argument. Those in cases are usually short enough to expire during a stream.
func timed(args []arg) bool {
	return slices.ContainsFunc(args, func(a arg) bool {
		return !a.optional && (a.use == useDuration || a.use == useUnixTime || a.use == useTimeout || timed(a.kids))
	})
}

// risky reports whether an argument could turn the next one into a time or a digest (see hashes).
func risky(argv [][]byte) bool { return hasOption(argv, "EX", "PX", "EXAT", "PXAT", "IFDEQ", "IFDNE") }
