package noise_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestMaskBuilds(t *testing.T) {
	const refused, malformed = "refused to start\n", "malformed reply: resp: offset "
	for _, tc := range []struct {
		what, a, b string
		equal      bool
	}{
		{"each build's version", "ver. 8.6.3", "ver. 9.0.0", true},
		{"another version", "ver. 8.6.3", "ver. 9.0.1", false},
		{"a line that has moved", refused + "at rdb.c:2872 -> type 243", refused + "at rdb.c:2874 -> type 243", true},
		{"the same message from another place in the file, which is missed", refused + "at rdb.c:10", refused + "at rdb.c:3000", true},
		{"another file", refused + "at rdb.c:10", refused + "at aof.c:10", false},
		{"another reason", refused + "at rdb.c:2872 -> type 243", refused + "at rdb.c:2874 -> type 244", false},
		{"a port", "-MOVED 1 node.cc:7000", "-MOVED 1 node.cc:7001", false},
		{"the same flaw at another offset, which is missed", "A1 " + malformed + "10: no type", "A1 " + malformed + "68: no type", true},
		{"another flaw", malformed + "10: no type", malformed + "68: no integer", false},
	} {
		a, b := &verdict.Answer{Lines: strings.Split(tc.a, "\n")}, &verdict.Answer{Lines: strings.Split(tc.b, "\n")}
		noise.MaskBuilds(a, b, "8.6.3", "9.0.0")
		if slices.Equal(a.Lines, b.Lines) != tc.equal || (b.Masks != nil) != tc.equal {
			t.Errorf("%s: %q and %q, with the masks %s", tc.what, a.Lines, b.Lines, b.Masks)
		}
	}
}
