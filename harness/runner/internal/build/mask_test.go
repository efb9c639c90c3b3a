package build

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner/internal/plan"
)

func TestBuiltTopologyMask(t *testing.T) {
	for _, tc := range []struct {
		want, got string
		same      bool
	}{
		{"$a.id :$a.port@$a.cport myself,master - <ms> <ms> 0 connected 0-5", "$a.id $a.addr@$a.cport myself,master - <ms> <ms> 3 connected 0-5", true},
		{"$a.id :$a.port@$a.cport myself,master - <ms> <ms> 0 connected 0-5", "$a.id :$a.port@$a.cport myself,master - <ms> <ms> 0 connected 0-6", false},
		{"$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected", "$p.id :$p.port@$p.cport master - <ms> <ms> 1 connected", false},
		{"$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected", "$p.id $p.addr@$p.cport slave - <ms> <ms> 1 connected", false},
		{"| $p.id $p.addr@$p.cport master - <ms> <ms> 1 disconnected", "| $p.id $p.addr@$p.cport master - <ms> <ms> 2 connected", true},
		{`"$p.id $p.addr@$p.cport master - <ms> <ms> 1 disconnected\n"`, `"$p.id $p.addr@$p.cport master - <ms> <ms> 2 connected\n"`, true},
		{"$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected", "$p.id $p.addr@$p.cport master - <ms> <ms> x connected", false},
		{"$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected", "$p.id $p.addr@$p.cport master - <ms> <ms> 1 up", false},
		{"$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected", "$p.id $p.addr@$p.cport master - - <ms> 1 connected", false},
		{"cluster_my_epoch:1", "cluster_my_epoch:2", true},
		{"cluster_size:1", "cluster_size:2", false},
		{"  \"\"\n  :$a.port", "  \"127.0.0.1\"\n  :$a.port", true},
		{"  \"127.0.0.1\"\n  :$p.port", "  \"\"\n  :$p.port", false},
	} {
		b := &Builder{method: plan.WithCommands, want: strings.Split(tc.want, "\n"), caseNodes: map[string]bool{"a": true}}
		got := strings.Split(tc.got, "\n")
		if b.Mask(got); slices.Equal(got, b.want) != tc.same {
			t.Errorf("%q against %q: same is %v", tc.got, tc.want, !tc.same)
		}
	}
}
