package importer

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
)

// wrote remembers on which host a key may exist.
func (b *builder) wrote(key string, h *host) {
	s := slot.Of([]byte(key))
	if b.written[s] == nil {
		b.written[s] = map[string]*host{}
	}
	b.written[s][key] = h
}

// seed writes the keys that the report reads without having written them, with the values that it shows.
func (b *builder) seed() {
	mentioned := map[string]bool{}
	for _, a := range b.Actions {
		if a.Is("FLUSHALL", "FLUSHDB") {
			return
		}
		if a.Writes() && a.Failure() == "" {
			for _, arg := range a.Args[1:] {
				mentioned[arg] = true
			}
			continue
		}
		for _, write := range impliedWrites(a) {
			key, h := write[1], cmp.Or(b.at(a.Addr).master, b.at(a.Addr))
			if !b.Standalone {
				h = b.owner(slot.Of([]byte(key)))
			}
			id := key
			if a.Is("HGET") {
				id += "\x00" + write[2]
			}
			if mentioned[key] || mentioned[id] || h == nil || a.DB != 0 {
				continue
			}
			mentioned[id] = true
			b.Note(a.Where, "the report reads a key that it has not written, so the set-up writes the value that it shows")
			b.step(h.name, scenario.Words(write...))
			b.wrote(key, h)
			if b.replicas(h) > 0 {
				b.unreplicated[h] = h.name
			}
		}
	}
}

// impliedWrites returns the commands that create what a reply shows.
func impliedWrites(a *session.Action) (writes [][]string) {
	if !a.Is("GET", "MGET", "HGET", "HGETALL", "SMEMBERS", "LRANGE") || !a.Succeeded() || connectionWasLost(a) || len(a.Keys()) == 0 {
		return nil
	}
	tokens := reported.Scalars(a.Tokens())
	var values []string
	for i, t := range tokens {
		if t.Kind != reported.String && (t.Kind != reported.Bare || t.Text == "QUEUED") {
			continue
		}
		values = append(values, t.Text)
		if a.Is("GET", "MGET") && len(tokens) == len(a.Args)-1 {
			writes = append(writes, []string{"SET", a.Args[i+1], t.Text})
		}
	}
	switch {
	case len(values) == 0:
	case a.Is("HGET") && len(values) == 1:
		return [][]string{{"HSET", a.Args[1], a.Args[2], values[0]}}
	case a.Is("HGETALL") && len(values)%2 == 0:
		return [][]string{slices.Concat([]string{"HSET", a.Args[1]}, values)}
	case a.Is("SMEMBERS"):
		return [][]string{slices.Concat([]string{"SADD", a.Args[1]}, values)}
	case a.Is("LRANGE") && a.Args[2] == "0":
		return [][]string{slices.Concat([]string{"RPUSH", a.Args[1]}, values)}
	}
	return writes
}
