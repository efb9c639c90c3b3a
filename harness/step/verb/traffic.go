package verb

// Traffic is a parsed "traffic" step, which starts or stops a background client that keeps incrementing Key. Key is
// empty for "traffic stop".
type Traffic struct{ Key string }

func (*Traffic) isOp() {}

var verbTraffic = &Verb{
	Name: "traffic", Where: OnNode, Usage: "NODE traffic start KEY\nNODE traffic stop", fixed: -1,
	Doc: "Starts a cluster client that increments a counter in the background, beginning each write at this node. It follows redirects " +
		"to the nodes that have started, and retries after TRYAGAIN, CLUSTERDOWN and LOADING. `stop` sets the counter back to zero. It " +
		"answers `ok` if every write was applied once, the node always answered CLUSTER SLOTS, and it was never online in CLUSTER SHARDS " +
		"while it was loading. A lost write is a broken invariant.",
	read: func(r *reader) Op {
		switch words := Spell(r.words); {
		case len(words) == 2 && words[0] == "start" && words[1] != "":
			return &Traffic{words[1]}
		case len(words) != 1 || words[0] != "stop":
			r.fail("want start and a key, or stop")
		}
		return &Traffic{}
	},
}
