package dataset

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// query is a command with what to do with its reply, which may be to ask more.
type query struct {
	command []string
	key     *Key
	then    func(resp.Value)
}

// reader asks in rounds, each of which is one pipeline.
type reader struct {
	has  func(command ...string) bool
	now  time.Time
	next []query
	// notFound has the listed keys that TYPE has not found, by name.
	notFound Data
}

// Read returns the keys of a node, and its function libraries as if they were keys. ask sends a pipeline, and has reports whether a
// command may be sent. now is the node's time.
func Read(now time.Time, ask func(...[]string) ([]resp.Value, error), has func(command ...string) bool) (Data, error) {
	data, r := Data{}, &reader{has: has, now: now, notFound: Data{}}
	r.ask(new(Key), func(names resp.Value) {
		for _, name := range names.Elems {
			data[string(name.Str)] = r.readKey(string(name.Str))
		}
	}, "KEYS", "*")
	r.ask(new(Key), func(libraries resp.Value) {
		for _, l := range libraries.Elems {
			code := Part{"code", text(client.Member(l, "library_code"))}
			data["library "+text(client.Member(l, "library_name"))] = &Key{Type: "library", Parts: []Part{code}}
		}
	}, "FUNCTION", "LIST", "WITHCODE")
	for len(r.next) > 0 {
		round, commands := r.next, make([][]string, len(r.next))
		for i, q := range round {
			commands[i] = q.command
		}
		r.next = nil
		replies, err := ask(commands...)
		if err != nil {
			return nil, err
		}
		for i, q := range round {
			if !replies[i].IsError() {
				q.then(replies[i])
			} else if !bytes.HasPrefix(replies[i].Str, []byte("ERR unknown command")) {
				q.key.Volatile = true
			}
		}
	}
	return data, nil
}

func (r *reader) ask(k *Key, then func(resp.Value), command ...string) {
	if r.has(command...) {
		r.next = append(r.next, query{command, k, then})
	}
}

func (k *Key) add(aspect, value string) { k.Parts = append(k.Parts, Part{aspect, value}) }

func (r *reader) readKey(name string) *Key {
	k := &Key{readAt: r.now, expiries: map[expiring]int64{}}
	value := func(v resp.Value) { k.add("value", text(v)) }
	r.ask(k, func(v resp.Value) {
		switch k.Type = string(v.Str); k.Type {
		case noType:
			r.listAgain(k, name)
		case "string":
			r.ask(k, func(v resp.Value) { r.readString(k, name, v) }, "GET", name)
		case "list":
			r.ask(k, value, "LRANGE", name, "0", "-1")
		case "zset":
			r.ask(k, func(v resp.Value) { k.add("value", textOfEach(v, unsignedZero)) }, "ZRANGE", name, "0", "-1", "WITHSCORES")
		case "set":
			r.ask(k, func(v resp.Value) { value(sorted(v, 1)) }, "SMEMBERS", name)
		case "hash":
			r.ask(k, func(v resp.Value) { r.readHash(k, name, sorted(v, 2)) }, "HGETALL", name)
		case "stream":
			r.ask(k, func(v resp.Value) { k.addStream("", v) }, "XINFO", "STREAM", name, "FULL", "COUNT", "0")
		case "vectorset":
			r.ask(k, value, "VCARD", name)
		}
	}, "TYPE", name)
	if r.has("PEXPIRETIME") {
		r.ask(k, func(v resp.Value) { k.expires(expiryTime, []string{""}, v) }, "PEXPIRETIME", name)
	} else {
		r.ask(k, k.livesFor, "TTL", name)
	}
	return k
}

// listAgain finds out whether a key that was not found is still listed. One that was evicted or deleted after the first listing is not.
// All types come in the same round, so one listing serves all such keys.
func (r *reader) listAgain(k *Key, name string) {
	r.notFound[name] = k
	if len(r.notFound) > 1 {
		return
	}
	r.ask(new(Key), func(names resp.Value) {
		for _, listed := range names.Elems {
			if k := r.notFound[string(listed.Str)]; k != nil {
				k.unreadable = true
			}
		}
	}, "KEYS", "*")
}

func (r *reader) readString(k *Key, name string, v resp.Value) {
	if !bytes.HasPrefix(v.Str, []byte("HYLL")) {
		k.add("value", string(v.Str))
		return
	}
	// The count of a union is not cached, and is the same for the sparse and the dense form.
	r.ask(k, func(v resp.Value) { k.add("value", "HYLL "+text(v)) }, "PFCOUNT", name, name)
}

func (r *reader) readHash(k *Key, name string, pairs resp.Value) {
	k.add("value", text(pairs))
	k.Volatile = k.Volatile || len(pairs.Elems) == 0 // all its fields have expired
	var fields []string
	for pair := range slices.Chunk(pairs.Elems, 2) {
		fields = append(fields, string(pair[0].Str))
	}
	command := append([]string{"HPEXPIRETIME", name, "FIELDS", strconv.Itoa(len(fields))}, fields...)
	r.ask(k, func(v resp.Value) { k.expires("fields' expiry times", fields, v.Elems...) }, command...)
}

// streamParts are the members of XINFO STREAM FULL that every copy has alike. The others are times and estimates, or follow a node's directives.
var streamParts = strings.Fields("length entries last-generated-id entries-added max-deleted-entry-id last-delivered-id entries-read")

// addStream adds a stream, or a group or a consumer of one.
func (k *Key) addStream(of string, info resp.Value) {
	for pair := range slices.Chunk(info.Elems, 2) {
		name, v := string(pair[0].Str), pair[len(pair)-1]
		switch {
		case slices.Contains(streamParts, name):
			k.add(of+name, text(v))
		case name == "groups" || name == "consumers":
			k.add(name, textOfEach(v, func(e resp.Value) resp.Value { return client.Member(e, "name") }))
			for _, e := range v.Elems {
				k.addStream(name+"' ", e)
			}
		case name == "pending" && !slices.ContainsFunc(v.Elems, func(e resp.Value) bool { return len(e.Elems) == 0 }):
			k.add("pending entries", textOfEach(v, func(e resp.Value) resp.Value { return e.Elems[0] }))
			k.add("delivery counts", textOfEach(v, func(e resp.Value) resp.Value { return e.Elems[len(e.Elems)-1] }))
		}
	}
}

// unsignedZero drops the sign of the score -0, which only some encodings keep.
func unsignedZero(v resp.Value) resp.Value {
	if string(v.Str) == "-0" {
		v.Str = v.Str[1:]
	}
	return v
}

// sorted returns an array with its groups of members in order.
func sorted(v resp.Value, group int) resp.Value {
	groups := slices.SortedFunc(slices.Chunk(v.Elems, group), func(a, b []resp.Value) int { return bytes.Compare(a[0].Str, b[0].Str) })
	return resp.Value{Kind: resp.Array, Elems: slices.Concat(groups...)}
}

func text(v resp.Value) string {
	switch {
	case v.Nil:
		return "nil"
	case v.Kind == resp.Integer:
		return strconv.FormatInt(v.Int, 10)
	case v.Kind.IsAggregate():
		return textOfEach(v, func(e resp.Value) resp.Value { return e })
	}
	return string(v.Str)
}

func textOfEach(v resp.Value, part func(resp.Value) resp.Value) string {
	parts := make([]string, len(v.Elems))
	for i, e := range v.Elems {
		parts[i] = text(part(e))
	}
	return "[" + strings.Join(parts, " ") + "]"
}
