package mask

import "strings"

var (
	linksKind  = []string{"CLUSTER LINKS"}
	shardsKind = []string{"CLUSTER SHARDS"}
)

var replyMasks = []Mask{
	{
		Name: "links-create-time", Field: "create-time of a link",
		Reason: "Unix time in milliseconds.",
		Kinds:  linksKind,
		Before: "*1\n  %2\n    \"node\"\n    \"$b.id\"\n    \"create-time\"\n    :1795458148913",
		After:  "*1\n  %2\n    \"node\"\n    \"$b.id\"\n    \"create-time\"\n    :<ms>",
		Leaves: "*1\n  %1\n    \"node\"\n    \"1795458148913\"",
		apply:  eachMember("create-time", ":<ms>", isInteger),
	},
	{
		Name: "links-send-buffer-allocated", Field: "send-buffer-allocated of a link",
		Reason: ofMemory,
		Kinds:  linksKind,
		Before: "*1\n  %1\n    \"send-buffer-allocated\"\n    :4512",
		After:  "*1\n  %1\n    \"send-buffer-allocated\"\n    :<bytes>",
		Leaves: "*1\n  %1\n    \"events\"\n    \"r\"",
		apply:  eachMember("send-buffer-allocated", ":<bytes>", isInteger),
	},
	{
		Name: "links-send-buffer-used", Field: "send-buffer-used of a link",
		Reason: ofMemory,
		Kinds:  linksKind,
		Before: "*1\n  %1\n    \"send-buffer-used\"\n    :48",
		After:  "*1\n  %1\n    \"send-buffer-used\"\n    :<bytes>",
		Leaves: "*1\n  %1\n    \"direction\"\n    \"to\"",
		apply:  eachMember("send-buffer-used", ":<bytes>", isInteger),
	},
	{
		Name: "links-events", Field: "whether a link has a pending write",
		Reason: "\"rw\" instead of \"r\" only means that a packet is waiting in the send buffer.",
		Kinds:  linksKind,
		Before: "*1\n  %1\n    \"events\"\n    \"rw\"",
		After:  "*1\n  %1\n    \"events\"\n    \"r\"",
		Leaves: "*1\n  %1\n    \"events\"\n    \"w\"",
		apply:  eachMember("events", `"r"`, func(head string) bool { return head == `"rw"` }),
	},
	{
		Name: "shards-replication-offset", Field: "replication-offset of a shard's node, unless it is 0",
		Reason: "A master with a replica pings it every ten seconds through the replication stream.",
		Kinds:  shardsKind,
		Before: "*1\n  %1\n    \"replication-offset\"\n    :140",
		After:  "*1\n  %1\n    \"replication-offset\"\n    :<offset>",
		Leaves: "*1\n  %1\n    \"replication-offset\"\n    :0",
		apply:  eachMember("replication-offset", ":<offset>", isPositive),
	},
	{
		Name: "shards-id", Field: "the id of a shard, which Valkey reports",
		Reason: "A master generates a random shard id.",
		Kinds:  shardsKind,
		Before: "*1\n  %1\n    \"id\"\n    \"b163fce296d71a41200493dd63889602e6fde57a\"",
		After:  "*1\n  %1\n    \"id\"\n    \"<shard>\"",
		Leaves: "*1\n  %1\n    \"nodes\"\n    *1\n      %1\n        \"id\"\n        \"b163fce296d71a41200493dd63889602e6fde57a\"",
		apply: eachTree(func(reply *block) {
			for _, shard := range reply.children {
				if id := shard.member("id"); id != nil && isHexID(strings.Trim(id.head(), `"`)) {
					id.replace(`"<shard>"`)
				}
			}
		}),
	},
	{
		Name: "role-offset", Field: "replication offsets in ROLE, unless they are 0",
		Reason: "A master with a replica pings it every ten seconds through the replication stream.",
		Kinds:  []string{"ROLE"},
		Before: "*3\n  \"master\"\n  :140\n  *1\n    *3\n      \"127.0.0.1\"\n      \"$b.port\"\n      \"140\"",
		After:  "*3\n  \"master\"\n  :<offset>\n  *1\n    *3\n      \"127.0.0.1\"\n      \"$b.port\"\n      \"<offset>\"",
		Leaves: "*5\n  \"slave\"\n  \"127.0.0.1\"\n  :1\n  \"connect\"\n  :0",
		apply:  eachTree(maskRoleOffsets),
	},
	{
		Name: "hello-id", Field: "the connection's id in HELLO",
		Reason: "Ids count all connections since startup, including the harness's own.",
		Kinds:  []string{"HELLO"},
		Before: "%2\n  \"proto\"\n  :3\n  \"id\"\n  :10825",
		After:  "%2\n  \"proto\"\n  :3\n  \"id\"\n  :<id>",
		Leaves: "%1\n  \"proto\"\n  :3",
		apply:  eachMember("id", ":<id>", isInteger),
	},
	scalarMask("client-id-reply", "CLIENT ID", "the connection's id",
		"Ids count all connections since startup, including the harness's own.", ":10825", ":<id>", "-ERR no"),
	scalarMask("lastsave", "LASTSAVE", "the time", ofTime, ":1795457713", ":<s>", "-ERR no"),
	scalarMask("randomkey", "RANDOMKEY", "the key", "It is drawn at random.", `"foo"`, `"<key>"`, "$-1"),
	scalarMask("my-shard-id", "CLUSTER MYSHARDID", "the shard id", "A master generates a random shard id.",
		`"b163fce296d71a41200493dd63889602e6fde57a"`, `"<shard>"`, `"short"`),
	{
		Name: "time", Field: "the seconds and microseconds of TIME",
		Reason: ofTime,
		Kinds:  []string{"TIME"},
		Before: "*2\n  \"1795458150\"\n  \"939256\"",
		After:  "*2\n  \"<time>\"\n  \"<time>\"",
		Leaves: "-ERR wrong number of arguments for 'time' command",
		apply: eachTree(func(reply *block) {
			for _, child := range reply.children {
				if isNumber(strings.Trim(child.head(), `"`)) {
					child.replace(`"<time>"`)
				}
			}
		}),
	},
	debugObjectMask("address", "at:0x7f1741507020", "at:<pointer>", "It is a memory address."),
	debugObjectMask("lru", "lru:295964", "lru:<s>", ofTime),
	debugObjectMask("idle", "lru_seconds_idle:75", "lru_seconds_idle:<s>", ofTime),
	debugObjectMask("lfu-time", "lfu_access_time_minutes:12288", "lfu_access_time_minutes:<minutes>", ofTime+" Only Valkey 8.1 shows it."),
}

// isInteger reports whether head is an integer that is not negative.
func isInteger(head string) bool { return strings.HasPrefix(head, ":") && isNumber(head[1:]) }

func isPositive(head string) bool { return isInteger(head) && head != ":0" }

// maskRoleOffsets handles the master's and the replica's reply of replication.c:roleCommand.
func maskRoleOffsets(reply *block) {
	if len(reply.children) == 0 {
		return
	}
	hide := func(b *block) {
		switch value := strings.Trim(b.head(), `:"`); {
		case !isOffset(value):
		case b.head()[0] == ':':
			b.replace(":<offset>")
		default:
			b.replace(`"<offset>"`)
		}
	}
	switch {
	case reply.children[0].head() == `"master"` && len(reply.children) == 3:
		hide(reply.children[1])
		for _, replica := range reply.children[2].children {
			if len(replica.children) == 3 {
				hide(replica.children[2])
			}
		}
	case reply.children[0].head() == `"slave"` && len(reply.children) == 5:
		hide(reply.children[4])
	}
}

// scalarMask replaces a one-line reply with after if it has the same shape as before: an integer, a shard id or any string.
func scalarMask(name, kind, field, reason, before, after, leaves string) Mask {
	alike := func(line string) bool {
		switch {
		case isInteger(before):
			return isInteger(line)
		case isHexID(strings.Trim(before, `"`)):
			return isHexID(strings.Trim(line, `"`))
		}
		return strings.HasPrefix(line, `"`)
	}
	return Mask{
		Name: name, Field: field + " in " + kind, Reason: reason, Kinds: []string{kind},
		Before: before, After: after, Leaves: leaves,
		apply: eachLine(func(line string) string {
			if alike(line) {
				return after
			}
			return line
		}),
	}
}

// debugObjectMask hides one name:value word of DEBUG OBJECT.
func debugObjectMask(name, word, hidden, reason string) Mask {
	key, _, _ := strings.Cut(word, ":")
	return Mask{
		Name: "debug-object-" + name, Field: "DEBUG OBJECT's " + key, Reason: reason, Kinds: []string{"DEBUG OBJECT"},
		Before: "+Value " + word + " refcount:1 encoding:embstr", After: "+Value " + hidden + " refcount:1 encoding:embstr",
		Leaves: "-ERR no such key",
		apply:  eachLine(func(line string) string { return hideValues(line, " ", key+":", hidden[len(key)+1:], anyValue) }),
	}
}
