package execute

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/client"
)

func TestWithShardIDs(t *testing.T) {
	t.Parallel()
	const conf = `r 127.0.0.1:1@2,r.example slave m 0 0 1 connected
m :0@0 myself,master - 0 0 1 connected 0-5 [6-<-o]
o 127.0.0.1:3@4,,tls-port=0 master - 0 0 2 connected 6
s 127.0.0.1:5@6 slave r 0 0 1 connected
x 127.0.0.1:7@8 slave y 0 0 3 connected
y 127.0.0.1:9@10 slave x 0 0 3 connected
vars currentEpoch 3 lastVoteEpoch 0
`
	got := withShardIDs(conf)
	rest, shards := got, map[string]string{}
	for _, l := range client.NodeLines(got) {
		id := l.Aux("shard-id")
		if len(id) != 40 || (l.Hostname() == "r.example") != (l.ID == "r") || l.ID != "r" && l.Hostname() != "" {
			t.Errorf("%s has the address %s", l.ID, l.Address)
		}
		shards[id] += l.ID
		rest = strings.NewReplacer(",,shard-id="+id, "", ",shard-id="+id, "").Replace(rest)
	}
	for _, members := range shards {
		if members != "rms" && members != "o" && members != "xy" {
			t.Errorf("one shard has the members %s:\n%s", members, got)
		}
	}
	if rest != conf {
		t.Errorf("more than the shard ids has changed:\n%s", got)
	}
	if mixed := "n :0@0,,shard-id=1 master - 0 0 4 connected\n" + conf; withShardIDs(mixed) != mixed {
		t.Errorf("a file that names a shard has changed:\n%s", withShardIDs(mixed))
	}
}
