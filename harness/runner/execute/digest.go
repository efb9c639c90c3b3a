package execute

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// expirySlack is how far the expiry times of two sides may be apart. A digest covers only whether a key has an expiry time.
const expirySlack = 24 * time.Hour

// AsksForDigest reports whether a step is DEBUG DIGEST or DEBUG DIGEST-VALUE.
func AsksForDigest(st *verb.Reading) bool {
	c, ok := st.Op.(*verb.Command)
	if !ok || len(c.Words) < 2 {
		return false
	}
	return strings.HasPrefix(verb.CommandKind([]string{c.Words[0].String(), c.Words[1].String()}), "DEBUG DIGEST")
}

// CompareData is called after the two sides have answered a step that asks for a digest. It returns the first difference in the data behind those
// digests, in which A is the reference's value. It reads every key, which changes the nodes' counters and idle times.
func (l *Lockstep) CompareData(ctx context.Context, st *verb.Reading) (_ dataset.Difference, found bool) {
	var data [2]dataset.Data
	var digests [2]map[string]string
	for i, s := range l.sides {
		n := s.nodes[st.Actor]
		keys, err := s.names.ExpandAll(st.Op.(*verb.Command).Words[2:])
		if err != nil || n == nil {
			return dataset.Difference{}, false
		}
		if data[i], err = n.readData(ctx); err != nil {
			return dataset.Difference{}, false
		}
		if len(keys) > 0 {
			maps.DeleteFunc(data[i], func(key string, _ *dataset.Key) bool { return !slices.Contains(keys, key) })
		}
		digests[i] = n.digestsOf(ctx, slices.Sorted(maps.Keys(data[i])))
	}
	for key, digest := range digests[0] {
		if digest == digests[1][key] { // equal digests: nothing in this key can be the cause
			delete(data[0], key)
			delete(data[1], key)
		}
	}
	return dataset.Compare(data[0], data[1], expirySlack)
}

// digestsOf returns the digest of each key, or nil if the node does not give them.
func (n *node) digestsOf(ctx context.Context, keys []string) map[string]string {
	conn, err := n.dialUntraced(ctx)
	if err != nil {
		return nil
	}
	defer conn.Close()
	reply, err := conn.Do(append([]string{"DEBUG", "DIGEST-VALUE"}, keys...)...)
	if err != nil || len(reply.Elems) != len(keys) {
		return nil
	}
	digests := map[string]string{}
	for i, key := range keys {
		digests[key] = string(reply.Elems[i].Str)
	}
	return digests
}
