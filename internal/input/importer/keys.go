package importer

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/input/reported"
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
	for _, a := range b.actions {
		if a.is("FLUSHALL", "FLUSHDB") {
			return
		}
		if a.writes() && a.failure() == "" {
			for _, arg := range a.args[1:] {
				mentioned[arg] = true
			}
			continue
		}
		for _, write := range a.impliedWrites() {
			key, h := write[1], cmp.Or(b.at(a.addr).master, b.at(a.addr))
			if !b.standalone {
				h = b.owner(slot.Of([]byte(key)))
			}
			id := key
			if a.is("HGET") {
				id += "\x00" + write[2]
			}
			if mentioned[key] || mentioned[id] || h == nil || a.db != 0 {
				continue
			}
			mentioned[id] = true
			b.note(a.where, "the report reads a key that it has not written, so the set-up writes the value that it shows")
			b.step(h.name, scenario.Words(write...))
			b.wrote(key, h)
			if b.replicas(h) > 0 {
				b.unreplicated[h] = h.name
			}
		}
	}
}

// impliedWrites returns the commands that create what a reply shows.
func (a *action) impliedWrites() (writes [][]string) {
	if !a.is("GET", "MGET", "HGET", "HGETALL", "SMEMBERS", "LRANGE") || !a.succeeded() || a.lostConnection() || len(a.keys()) == 0 {
		return nil
	}
	tokens := reported.Scalars(a.tokens())
	var values []string
	for i, t := range tokens {
		if t.Kind != reported.String && (t.Kind != reported.Bare || t.Text == "QUEUED") {
			continue
		}
		values = append(values, t.Text)
		if a.is("GET", "MGET") && len(tokens) == len(a.args)-1 {
			writes = append(writes, []string{"SET", a.args[i+1], t.Text})
		}
	}
	switch {
	case len(values) == 0:
	case a.is("HGET") && len(values) == 1:
		return [][]string{{"HSET", a.args[1], a.args[2], values[0]}}
	case a.is("HGETALL") && len(values)%2 == 0:
		return [][]string{slices.Concat([]string{"HSET", a.args[1]}, values)}
	case a.is("SMEMBERS"):
		return [][]string{slices.Concat([]string{"SADD", a.args[1]}, values)}
	case a.is("LRANGE") && a.args[2] == "0":
		return [][]string{slices.Concat([]string{"RPUSH", a.args[1]}, values)}
	}
	return writes
}
