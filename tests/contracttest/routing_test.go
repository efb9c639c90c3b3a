package contracttest

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/slot"
)

// clusterCommands maps Redis's CLUSTER subcommands to their arity, which counts "cluster". A negative arity is a minimum.
var clusterCommands = func() map[string]int {
	out := map[string]int{}
	for _, c := range commands.Table() {
		if name, ok := strings.CutPrefix(c.Name, "cluster|"); ok {
			out[name] = c.Arity
		}
	}
	return out
}()

// U001: an unknown subcommand and a wrong number of arguments are rejected by name and have no effect. A valid command is not rejected in
// this way, and two nodes in the same state give the same reply.
func routerIsDeterministic(x *trial) {
	var p inprocess.Plan
	w := x.open(&p)
	twin := newTrial(x.mode, 0).start(p.Conf(), "cluster-node-timeout 60000")
	one := newTrial(x.mode, 0).start(p.Conf(), "cluster-node-timeout 60000")
	names := sortedNames()
	words := []string{"0", "16383", "16384", "-1", "foo", inprocess.NodeID(1), inprocess.NodeID(0), "NODE", "MIGRATING", "IMPORTING", "STABLE", "FORCE", "127.0.0.9", "7009", ""}
	a, b, c := w.Connect(), one.Connect(), twin.Connect()
	w.changeSlots()
	for range 12 {
		name := names[x.IntN(len(names))]
		if x.IntN(4) == 0 {
			name = mistype(x, name)
		}
		argv := []string{anyCase(x, "cluster"), anyCase(x, name)}
		for range x.IntN(5) {
			argv = append(argv, words[x.IntN(len(words))])
		}
		arity, known := clusterCommands[strings.ToLower(name)]
		before := string(w.Core.AppendConfig(nil))
		reply := w.do(a, argv...)
		unknown, count := strings.HasPrefix(reply, "-ERR unknown subcommand '"), strings.HasPrefix(reply, "-ERR wrong number of arguments for 'cluster|")
		switch {
		case !known:
			x.must(reply == "-ERR unknown subcommand '"+argv[1]+"'. Try CLUSTER HELP.\r\n", "an unknown subcommand gets %q", reply)
		case arity > 0 && len(argv) != arity, len(argv) < -arity, strings.HasSuffix(strings.ToLower(name), "slotsrange") && len(argv)%2 == 1:
			x.must(reply == "-ERR wrong number of arguments for 'cluster|"+strings.ToLower(name)+"' command\r\n", "a wrong number of arguments gets %q", reply)
		default:
			x.must(!unknown && !count, "%q is valid and gets %q", argv, reply)
		}
		x.must(reply[0] != '-' || before == string(w.Core.AppendConfig(nil)), "what is refused changes nodes.conf")
		first, second := one.do(b, argv...), twin.do(c, argv...)
		x.must(first == second, "%q gets %q, and %q from a node in the same state", argv, first, second)
	}
}

// changeSlots adds and deletes slots in lists and ranges. Each command is all or nothing.
func (w *world) changeSlots() {
	x, c := w.x, w.Connect()
	for range 6 {
		v := w.Core.View()
		var mine, owned slot.Set
		for i := range v.Nodes {
			owned = owned.Union(&v.Nodes[i].Slots)
		}
		mine = v.Nodes[v.Self].Slots
		name := []string{"ADDSLOTS", "DELSLOTS", "ADDSLOTSRANGE", "DELSLOTSRANGE"}[x.IntN(4)]
		add, ranges := name[0] == 'A', strings.HasSuffix(name, "RANGE")
		words := []string{"CLUSTER", name}
		var chosen slot.Set
		right := true
		for range 1 + x.IntN(3) {
			lo := x.IntN(slot.Count + 1)
			hi := lo
			if ranges {
				hi = min(lo+x.IntN(3)-x.IntN(2), slot.Count)
				words = append(words, itoa(lo), itoa(hi))
			} else {
				words = append(words, itoa(lo))
			}
			right = right && lo <= hi && hi < slot.Count
			for s := lo; s <= hi && hi < slot.Count; s++ {
				right = right && owned.Has(uint16(s)) != add && !chosen.Has(uint16(s))
				chosen.Add(uint16(s))
			}
		}
		reply := w.do(c, words...)
		x.must(right == (reply == "+OK\r\n"), "%q gets %q", words, reply)
		want := mine
		if right && add {
			want = mine.Union(&chosen)
		} else if right {
			want = mine.Minus(&chosen)
		}
		x.must(w.Core.Owned() == want, "%q, answered with %q, leaves it %s, want %s", words, reply, w.Core.Owned(), want)
	}
	key := braces[x.IntN(len(braces))]
	reply := w.do(c, "CLUSTER", "KEYSLOT", key)
	x.must(reply == ":"+itoa(int(slotOf(key)))+"\r\n", "the slot of %q is %d", key, slotOf(key))
}

func sortedNames() []string { return slices.Sorted(maps.Keys(clusterCommands)) }

// mistype changes a letter.
func mistype(x *trial, name string) string {
	at := x.IntN(len(name))
	return name[:at] + string(rune('a'+x.IntN(26))) + name[at+1:]
}

func anyCase(x *trial, word string) string {
	if x.IntN(2) == 0 {
		return strings.ToUpper(word)
	}
	return word
}

// braces are keys that test the rule of hash tags.
var braces = []string{"{}", "{}k1", "{k1}{k2}", "{k1}k2}", "{{k1}}", "k1{", "}{k1}", "{", "k{1}2"}

// U002: the core routes a query as the contract says, and the engine finds the keys of a command.
func queriesGoToTheirOwner(x *trial) {
	var p inprocess.Plan
	w := x.open(&p)
	w.load()
	w.sendAll(&p, 15)
	v := w.Core.View()
	for range 40 {
		var q question
		x.fuzz.NumElements(1, 3).Fuzz(&q)
		q.Migrate = q.Migrate && x.IntN(4) == 0
		at, there := x.IntN(inprocess.Groups), x.Uint64()
		for i := range q.Keys {
			if x.IntN(8) == 0 {
				at = x.IntN(inprocess.Groups)
			}
			if q.Keys[i] = x.key(at); x.IntN(8) == 0 {
				q.Keys[i] = braces[x.IntN(len(braces))]
			}
		}
		present := func(key string) bool { return there>>(slotOf(key)%16+uint16(key[len(key)-1]%4))&1 == 1 }
		query := cluster.Query{
			Present: func(key []byte) bool { return present(string(key)) },
			Write:   q.Writes, Nested: q.Script, Asking: q.Asking, ReadOnly: q.ReadOnly, TLS: q.TLS, Migrate: q.Migrate,
		}
		for _, k := range q.Keys {
			query.Keys = append(query.Keys, []byte(k))
		}
		r := w.Core.Route(query)
		x.given("%+v present=%x", q, there)
		x.got("%+v", r)
		want := answer(&v, &p, &q, present)
		x.must(r.Error() == want, "the answer is %q, want %q", r.Error(), want)
		x.must(want != "" || r.Slot == int(slotOf(q.Keys[0])), "served for slot %d, want %d", r.Slot, slotOf(q.Keys[0]))
	}
}

// shapes are commands as clients send them; K stands for a key.
var shapes = []struct {
	words  string
	writes bool
}{
	{"GET K", false},
	{"SET K v", true},
	{"MGET K K", false},
	{"DEL K K K", true},
	{"EXISTS K K", false},
	{"INCR K", true},
	{"MSET K {k1}v K {k9}v", true},
	{"SUNION K K", false},
	{"ZUNIONSTORE K 2 K K", true},
	{"ZRANGE K 0 -1", false},
	{"RENAME K K", true},
	{"EVAL return(1) 2 K K", false},
	{"EVAL_RO return(1) 1 K {k9}arg", false},
	{"BITOP AND K K K", true},
	{"SORT_RO K", false},
	{"XREAD STREAMS K K 0 0", false},
	{"LMPOP 2 K K LEFT", true},
	{"WATCH K K", false},
}

// U003: a client gets the contract's redirect for its command, byte for byte, and no other routing error.
func repliesNameTheOwner(x *trial) {
	var p inprocess.Plan
	w := x.open(&p)
	w.load()
	w.sendAll(&p, 25)
}

// load puts keys of any slot into the node, as a migration in progress would.
func (w *world) load() {
	for i := range 2 * inprocess.Groups {
		if k := inprocess.Key(i/2, i%2); w.x.IntN(2) == 0 {
			w.x.given("key %s", k)
			w.x.no(w.Engine.Replay([][]byte{[]byte("SET"), []byte(k), []byte("1")}))
		}
	}
}

// sendAll sends commands of every shape, some after ASKING, and checks the replies against the contract.
func (w *world) sendAll(p *inprocess.Plan, count int) {
	x, c := w.x, w.Connect()
	for range count {
		shape := shapes[x.IntN(len(shapes))]
		q := question{Writes: shape.writes, Asking: x.IntN(4) == 0}
		words := strings.Fields(shape.words)
		at := x.IntN(inprocess.Groups)
		for i, word := range words {
			if word != "K" {
				continue
			}
			if x.IntN(8) == 0 {
				at = x.IntN(inprocess.Groups)
			}
			words[i] = x.key(at)
			q.Keys = append(q.Keys, words[i])
		}
		if q.Asking {
			w.do(c, "ASKING")
		}
		v := w.Core.View()
		want := answer(&v, p, &q, w.Has)
		checkReply(x, w.do(c, words...), want)
	}
}

// checkReply compares a reply with the error that the contract requires. If want is "", there must be no routing error.
func checkReply(x *trial, reply, want string) {
	if want != "" {
		x.must(reply == "-"+want+"\r\n", "the reply is %q, want %q", reply, want)
		return
	}
	for _, code := range []string{"-MOVED", "-ASK", "-TRYAGAIN", "-CROSSSLOT", "-CLUSTERDOWN"} {
		x.must(!strings.HasPrefix(reply, code), "the reply is %q, and the command is to run here", reply)
	}
}

// U004: ASKING lasts for one command, and READONLY until READWRITE or RESET, whatever comes between. Neither affects another client.
func flagsLastAsLongAsTheyShould(x *trial) {
	var p inprocess.Plan
	w := x.open(&p)
	type modes struct{ asking, readOnly bool }
	clients := []*command.Client{w.Connect(), w.Connect()}
	state := make([]modes, len(clients))
	for range 60 {
		i := x.IntN(len(clients))
		c, m := clients[i], &state[i]
		asking := false
		switch x.IntN(8) {
		case 0, 1:
			w.do(c, "ASKING")
			asking = true
		case 2:
			w.do(c, "READONLY")
			m.readOnly = true
		case 3:
			w.do(c, "READWRITE")
			m.readOnly = false
		case 4:
			w.do(c, []string{"PING", "nonsense", "GET"}[x.IntN(3)])
		case 5:
			if x.IntN(4) > 0 {
				continue
			}
			w.do(c, "RESET")
			m.readOnly = false
		default:
			q := question{Keys: []string{x.key(x.IntN(inprocess.Groups))}, Asking: m.asking, ReadOnly: m.readOnly}
			words := []string{"GET", q.Keys[0]}
			if q.Writes = x.IntN(3) == 0; q.Writes {
				words = []string{"SET", q.Keys[0], "v"}
			}
			v := w.Core.View()
			want := answer(&v, &p, &q, w.Has)
			checkReply(x, w.do(c, words...), want)
		}
		m.asking = asking
	}
}
