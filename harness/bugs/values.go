package bugs

import (
	"bytes"
	"math"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file has the predicates of the bugs that one odd value or option triggers.

// overflowsRestoredTime reports whether RESTORE has a relative TTL that overflows when the clock is added.
func overflowsRestoredTime(argv [][]byte) bool {
	const latestClock = 1 << 43 // in ms, which is after the year 2200
	call := callOf(argv, "RESTORE", "RESTORE-ASKING")
	if len(call) < 4 || index(call[4:], "ABSTTL") >= 0 {
		return false
	}
	ttl, err := strconv.ParseInt(string(call[2]), 10, 64)
	return err == nil && ttl > math.MaxInt64-latestClock
}

// wrapsBitOffset reports whether BITFIELD has an offset that may overflow when it is multiplied by a width.
func wrapsBitOffset(argv [][]byte) bool {
	const widest = 64
	return slices.ContainsFunc(callOf(argv, "BITFIELD", "BITFIELD_RO"), func(arg []byte) bool {
		digits, isScaled := bytes.CutPrefix(arg, []byte("#"))
		n, err := strconv.ParseInt(string(digits), 10, 64)
		return isScaled && err == nil && (n > math.MaxInt64/widest || n < math.MinInt64/widest)
	})
}

// repeatsRelativeTime reports whether MSETEX has EX or PX more than once.
func repeatsRelativeTime(argv [][]byte) bool {
	first := index(argv, "EX", "PX")
	return is(argv[0], "MSETEX") && first > 0 && index(argv[first+1:], "EX", "PX") >= 0
}

// restoresSharedEntry reports whether the payload of RESTORE ends with two consumers that have the same only pending entry. No fuzzer that compares
// replies makes a payload of its own, so this only has to recognize those that are written in cases.
func restoresSharedEntry(argv [][]byte) bool {
	const idLen, footerLen = 16, 10
	call := callOf(argv, "RESTORE")
	if len(call) < 4 || len(call[3]) < 1+idLen+footerLen {
		return false
	}
	value := call[3][:len(call[3])-footerLen]
	lastList := value[len(value)-1-idLen:] // its count, and the ID
	const listsOfTheEntry = 3              // that of the group, and those of two consumers
	return lastList[0] == 1 && bytes.Count(value, lastList) >= listsOfTheEntry
}

// quotesLineEndInShebang reports whether a script begins with a shebang that has an escape, by which it can spell a line end.
func quotesLineEndInShebang(argv [][]byte) bool {
	return slices.ContainsFunc(argv, func(arg []byte) bool {
		line, _, _ := bytes.Cut(arg, []byte("\n"))
		return bytes.HasPrefix(line, []byte("#!")) && bytes.ContainsRune(line, '\\')
	})
}

// setsUnderTwoConditions reports whether SET has NX or XX after a comparison.
func setsUnderTwoConditions(argv [][]byte, _ string) bool {
	comparison := index(argv, "IFEQ", "IFNE", "IFDEQ", "IFDNE")
	return is(argv[0], "SET") && comparison > 2 && index(argv[comparison:], "NX", "XX") > 1
}

var announcedIP = lazyre.New(`(?i)(?:CONFIG SET .*|^node .*)\bcluster-announce-ip[ =]"?([^\s"]+)`)

// announcesName reports whether a case sets cluster-announce-ip to something that is no address.
func announcesName(steps []*scenario.Step) bool {
	return slices.ContainsFunc(steps, func(st *scenario.Step) bool {
		m := announcedIP.FindStringSubmatch(st.Text())
		if m == nil || (strings.HasPrefix(m[1], "$") && strings.HasSuffix(m[1], ".ip")) {
			return false
		}
		_, err := netip.ParseAddr(m[1])
		return err != nil
	})
}

// namesBusProtection reports whether CONFIG names cluster-bus-port-protected-mode, also by a pattern.
func namesBusProtection(argv [][]byte) bool {
	const directive = "cluster-bus-port-protected-mode"
	if len(argv) < 3 || !is(argv[0], "CONFIG") {
		return false
	}
	return slices.ContainsFunc(argv[2:], func(arg []byte) bool {
		pattern, _, _ := strings.Cut(strings.ToLower(string(arg)), "\x00")
		matches, _ := path.Match(pattern, directive) // a malformed pattern matches nothing
		return pattern == directive || (matches && is(argv[1], "GET"))
	})
}
