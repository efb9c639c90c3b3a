package faults

import (
	"regexp"

	"github.com/slotdiff/slotdiff/harness/peer/liar"
)

// Background returns the differences of a young server, for measuring what a baseline hides. They are in the answers where faults
// show most: redirects, errors, the views of the cluster and every packet.
func Background() *liar.Fault {
	all := &liar.Fault{Set: []string{"pport=1"}}
	for _, r := range []struct{ command, reply, with string }{
		{"", `(?m)^(-(?:MOVED|ASK) \d+) 127\.0\.0\.1:`, `$1 127.0.0.9:`},
		{"", `(?m)^-(ERR|CROSSSLOT|CLUSTERDOWN|TRYAGAIN) ([^\r]*)`, `-$1 $2!`},
		{"CLUSTER INFO", `cluster_known_nodes:`, "cluster_role:any\r\ncluster_known_nodes:"},
		{"CLUSTER NODES", `,fail\?`, `,pfail`},
		{"CLUSTER SHARDS", `\$6\r\nonline`, "$$7\r\nhealthy"},
		{"CLUSTER SLOTS", `\$9\r\n127\.0\.0\.1`, "$$9\r\n127.0.0.9"},
	} {
		all = &liar.Fault{Command: r.command, Reply: regexp.MustCompile(r.reply), With: r.with, Also: all}
	}
	return all
}
