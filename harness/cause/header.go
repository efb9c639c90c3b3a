package cause

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// headerDifference names a difference in the flags that a node sends in every packet: the message flags, and the node flags that announce
// a capability. want and got are key=value words with the same key. It returns "" for any other difference.
func headerDifference(key, want, got string) string {
	want, got = want[len(key)+1:], got[len(key)+1:]
	switch key {
	case "mflags":
		return causekey.Instead("mflags "+got, want)
	case "flags":
		for _, f := range append(without(got, want), without(want, got)...) {
			if !capability.MatchString(f) {
				return ""
			}
		}
		if d := flagDifference(want, got); d != "" {
			return "flags " + d
		}
	}
	return ""
}

// capability matches a flag that announces a capability. Flags without a name are newer than Redis 8.6.
var capability = lazyre.New(`^(extensions|0x[0-9a-f]+)$`)

// flagLists reports whether two words are lists of flags, as in a line of CLUSTER NODES.
func flagLists(a, b string) bool {
	return flagList.MatchString(a) && flagList.MatchString(b) && (strings.Contains(a, ",") || strings.Contains(b, ","))
}

var flagList = lazyre.New(`^[a-z]+\??(,[a-z]+\??)*$`)

// flagDifference names the flags that got has in addition to want, and those that it lacks.
func flagDifference(want, got string) string {
	var out []string
	if more := without(got, want); len(more) > 0 {
		out = append(out, strings.Join(more, ",")+" more")
	}
	if fewer := without(want, got); len(fewer) > 0 {
		out = append(out, strings.Join(fewer, ",")+" fewer")
	}
	return strings.Join(out, " and ")
}

// without returns the words of the comma-separated list a that are not in b.
func without(a, b string) []string {
	b = "," + b + ","
	return slices.DeleteFunc(strings.Split(a, ","), func(f string) bool { return strings.Contains(b, ","+f+",") })
}
