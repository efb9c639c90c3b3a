package execute

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
)

// adaptConf converts the nodes.conf among a node's files to the form that the node's server writes itself, if the case allows that. The forms differ
// in shard ids: many releases crash sooner or later on a file without them, while Redis 7.0 takes a shard id for a part of the host name.
func (s *side) adaptConf(ctx context.Context, driver oracle.Driver, files map[string][]byte) error {
	conf := files["nodes.conf"]
	if !s.traits.NativeConf || conf == nil {
		return nil
	}
	s.budget.pause()
	defer s.budget.resume()
	writes, err := feature.WritesShardIDs(ctx, driver)
	if writes {
		files["nodes.conf"] = []byte(withShardIDs(string(conf)))
	}
	return err
}

// withShardIDs adds a shard id to each node of a nodes.conf, unless the file has shard ids already. A shard id is derived from the node id of the
// shard's master, so the files of a case agree.
func withShardIDs(conf string) string {
	masters := map[string]string{}
	for _, l := range client.NodeLines(conf) {
		if l.Aux("shard-id") != "" {
			return conf
		}
		masters[l.ID] = l.Master
	}
	var out strings.Builder
	for line := range strings.Lines(conf) {
		if l, ok := client.ParseNodeLine(line); ok {
			address := l.Address
			if !strings.Contains(address, ",") {
				address += "," // the host name is empty
			}
			id := sha256.Sum256([]byte("shard of " + headOfShard(masters, l.ID)))
			before, after, _ := strings.Cut(line, l.Address)
			line = fmt.Sprintf("%s%s,shard-id=%x%s", before, address, id[:20], after)
		}
		out.WriteString(line)
	}
	return out.String()
}

// headOfShard follows the chain of masters from a node, and returns the id at its end. If nodes replicate each other in a circle, it returns the
// lowest id in the circle.
func headOfShard(masters map[string]string, id string) string {
	var path []string
	for masters[id] != "" {
		if i := slices.Index(path, id); i >= 0 {
			return slices.Min(path[i:])
		}
		path, id = append(path, id), masters[id]
	}
	return id
}
