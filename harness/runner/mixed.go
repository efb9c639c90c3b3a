package runner

// In a mixed cluster, some nodes of the target side run the oracle's server. The oracle side of the same case is all Redis, so any effect
// of the mix shows up as a difference.

// MixedDoc is the section on mixed clusters in docs/generated/verbs.md.
const MixedDoc = "With `node NAME make=oracle`, that node runs the reference's server on the target side too, so both implementations are " +
	"members of one cluster. On the reference's side, and in a recording, all nodes are Redis. Both sides must give the same answers.\n\n" +
	"Most cases omit `make=` and list mixes in the header instead:\n\n" +
	"```\n" +
	"mixes:    a a,d b,c\n" +
	"```\n\n" +
	"Each mix lists the nodes that run the reference's server, in start order. The case runs once per mix: as `mixed/meet@oracle=a`, " +
	"`mixed/meet@oracle=a,d` and `mixed/meet@oracle=b,c`. These names work wherever a case name does. A name without a mix selects" +
	" all listed mixes, and `slotdiff run --mixes all` runs every possible assignment.\n\n" +
	"A mixed case is skipped without a live reference. `control` and `record` run it once, because all mixes are the same when every " +
	"node is Redis. In the run directory, the log and nodes.conf of a node that does not run the target are named after its server" +
	" (`target-a.redis-8.6.3.log`). `makes` in summary.json gives the server of each node."
