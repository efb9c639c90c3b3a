package execute

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/plan"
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

func TestNodeAt(t *testing.T) {
	for _, tc := range []struct{ what, reply, want string }{
		{"CLUSTER SLOTS", "*2|  IP|  :$a.port", "a"},
		{"its metadata", `*3|  "host"|  :$a.port|  *2|    "ip"|    IP`, "a"},
		{"CLUSTER SHARDS", `*8|  "port"|  :$a.port|  "tls-port"|  :1|  "ip"|  ""|  "endpoint"|  IP`, "a"},
		{"a peer right after a node", `*2|  *2|    ""|    :$a.port|  *2|    IP|    :$p.port`, "p"},
		{"a port without a name", `*2|  *2|    IP|    :7000|  *2|    ""|    :$a.port`, ""},
		{"no array", "IP", ""},
	} {
		reply := strings.Split(tc.reply, "|")
		at := slices.IndexFunc(reply, func(line string) bool { return strings.HasSuffix(line, "IP") })
		if got := nodeAt(reply, at); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.what, got, tc.want)
		}
	}
}
