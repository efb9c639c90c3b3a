package main

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
)

// This file enumerates the packet matrix. docs/generated/verbs.md explains the words of each packet under "inject".

var packetFamilies = []packetFamily{
	{name: "frames", point: "Signatures, versions, announced lengths and the ways in which a stream can split a packet.", list: frames},
	{name: "lengths", point: "Every type of packet, with the lengths around each of its parts.", list: lengths},
	{name: "header", point: "The fields of the header at their limits.", list: headerFields},
	{name: "bodies", point: "The bodies of FAIL, UPDATE and MODULE at their limits.", list: bodies},
	{name: "messages", point: "The channel and the message of PUBLISH and PUBLISHSHARD at their limits.", setUp: subscribe, list: messages},
	{name: "counts", point: "Counts of gossip entries and extensions, and lengths of extensions, that do not fit the packet.", list: counts},
	{name: "gossip", point: "The fields of a gossip entry at their limits.", list: gossipFields},
	{name: "extensions", point: "Every type of extension in every size, at the end of a packet and before others.", list: extensionShapes},
	{name: "characters", point: "Every class of character in host names, node ids and addresses.", list: characters},
	{name: "saved", point: "Node names, shard ids and TLS ports, which only nodes.conf shows.", list: savedFields},
}

// subscribe sets up a client that gets every message. The pattern * does not match an empty channel, and c is in slot 7365.
const subscribe = `
a CLUSTER ADDSLOTS 7365
----
+OK

a/subscriber PSUBSCRIBE *
----

a/subscriber SUBSCRIBE ""
----

a/subscriber SSUBSCRIBE c
----
`

const (
	fromStranger = "sender={stranger}"
	hostname     = "ext=0:h\x00"
	// unknownExt is an extension without a payload, of a type that neither Redis nor Valkey knows.
	unknownExt = "ext=77:"
)

var (
	// senders has the word that selects each kind of sender: no word for a sender that the node knows, and fromStranger for a stranger.
	senders = []string{"", fromStranger}
	// gossipTypes are the types that have gossip and extensions.
	gossipTypes = packetmatrix.Types[:3]
	// allTypes has the names of all packet types, and then the first number that is not a type.
	allTypes = append(slices.Clone(packetmatrix.Types), strconv.Itoa(len(packetmatrix.Types)))
)

func word(key string, value any) string { return fmt.Sprintf("%s=%v", key, value) }

// limits returns the numbers at which a field of some bits may be misread: by its sign, in fewer bits, or in the wrong byte order.
func limits(bits int) []uint64 {
	largest := uint64(math.MaxUint64) >> (64 - bits)
	return []uint64{0, 1, 1<<(bits/2) - 1, 1 << (bits / 2), 0x0102030405060708 >> (64 - bits), largest / 2, largest/2 + 1, largest}
}

// body returns the words of a valid packet that has all its parts, and the length of the packet after each part.
func body(typ string) (words []string, ends []int) {
	var sizes []int
	switch typ {
	case "PING", "PONG", "MEET":
		words, sizes = []string{"gossip={other}", hostname}, []int{packetmatrix.GossipLen, 4, 4, 8}
	case "FAIL":
		words, sizes = []string{"bytes={other}"}, []int{packetmatrix.IDLen}
	case "PUBLISH", "PUBLISHSHARD":
		words, sizes = []string{"u32=1", "u32=7", "bytes=cmessage"}, []int{4, 4, 1, 7}
	case "UPDATE":
		words, sizes = []string{"u64=3", "bytes={other}", "bitmap=5"}, []int{8, packetmatrix.IDLen, packetmatrix.BitmapLen}
	case "MODULE":
		words, sizes = []string{"bytes=moduleid", "u32=3", "u8=1", "bytes=abc"}, []int{8, 4, 1, 3}
	}
	ends = []int{packetmatrix.HeaderLen}
	for _, size := range sizes {
		ends = append(ends, ends[len(ends)-1]+size)
	}
	return append([]string{typ}, words...), ends
}

// valid returns the words of a valid packet, followed by more.
func valid(typ string, more ...string) []string {
	words, _ := body(typ)
	return append(words, more...)
}

func frames(add addPacket) {
	for _, sig := range []string{"", "sig=rCmb", "sig=RcMB", "sig=RCMb", "sig=RCmc"} {
		for _, n := range []uint32{0, 7, 8, 9, 14, 16, packetmatrix.HeaderLen - 1, packetmatrix.HeaderLen, packetmatrix.HeaderLen + 1, 2 * packetmatrix.HeaderLen, 1<<16 + packetmatrix.HeaderLen, 1 << 31, math.MaxUint32} {
			if sig == "" || n == 8 || n == packetmatrix.HeaderLen {
				add("PING", sig, word("totlen", n), "truncate=8")
			}
			if sig == "" && n != 8 || n == packetmatrix.HeaderLen { // after only 8 bytes, Redis may count the packet as a fence
				add("PING", sig, word("totlen", n))
			}
		}
	}
	for _, n := range []int{1, 4, 7, 9, 14, packetmatrix.HeaderLen - 1} {
		add("PING", word("truncate", n))
	}
	for _, typ := range allTypes {
		for _, version := range []int{0, 2, 0x100, 0x101} {
			add(valid(typ, word("ver", version))...)
		}
		add(valid(typ, "times=2")...)
		add(typ, word("totlen", packetmatrix.HeaderLen-1), word("truncate", packetmatrix.HeaderLen-1))
	}
	for _, typ := range []int{12, 0xff, 0x100, 0x103, 0x7fff, 0x8000, 0xffff} {
		add(strconv.Itoa(typ))
		add(strconv.Itoa(typ), "bytes={other}")
	}
	_, ends := body("PING")
	for _, cut := range []int{1, 4, 7, 8, 9, 14, packetmatrix.HeaderLen - 1, packetmatrix.HeaderLen, packetmatrix.HeaderLen + 1, ends[len(ends)-1] - 1} {
		add(valid("PING", word("cut", cut))...)
		add(valid("PING", word("lead", packetmatrix.HeaderLen), word("cut", cut))...)
	}
	// A read buffer is likely to end at a power of two. The packet, or its prefix, ends just there, or a byte to either side.
	for _, buffer := range []int{4 << 10, 16 << 10, 64 << 10, 1 << 20} {
		for _, before := range []int{0, 1, 7, 8, 9, packetmatrix.HeaderLen - 1, packetmatrix.HeaderLen, packetmatrix.HeaderLen + 1} {
			if buffer-before >= packetmatrix.HeaderLen && (buffer < 1<<20 || before%8 == 0) {
				add("PING", word("lead", buffer-before))
			}
		}
		add("PING", "sig=RCmc", word("lead", buffer-8))
	}
	add(valid("FAIL", "times=300")...)
}

func lengths(add addPacket) {
	for _, typ := range allTypes {
		words, ends := body(typ)
		full := ends[len(ends)-1]
		sizes := []int{full + 8, full + 1<<16}
		for _, end := range ends {
			sizes = append(sizes, max(packetmatrix.HeaderLen, end-1), end, end+1)
		}
		for _, size := range slices.Sorted(slices.Values(sizes)) {
			add(append(slices.Clip(words), word("size", size))...)
			if size == packetmatrix.HeaderLen || size >= full-1 && size <= full+1 {
				add(append(slices.Clip(words), fromStranger, word("size", size))...)
			}
		}
	}
}

// slotLists have the slots at the ends of a byte, of a word and of the bitmap.
var slotLists = []string{"0", "1", "7", "8", "63", "64", "255,256", "1,3,5,8190-8193", "16382", "16383", "0-16383"}

// deadPorts are the boundary values for a port that a node will dial. Nothing listens on any of them.
var deadPorts = []int{0, 1, 2, 65535}

// addresses are IP addresses at the limits of the packet's field for them. "::1%{x*42}" fills the field, and leaves no room for a terminator.
var addresses = []string{"127.0.0.1", "127.255.255.254", "::1", "::1%{x*40}", "::1%{x*41}", "::1%{x*42}", "\x00garbage", "::1\x00garbage"}

func headerFields(add addPacket) {
	for _, start := range [][]string{{"PING"}, {"PONG"}, {"MEET"}, {"MEET", fromStranger}} {
		with := func(w string) { add(append(slices.Clip(start), w)...) }
		for _, n := range limits(16) {
			with(word("port", n))
		}
		for _, n := range deadPorts {
			with(word("cport", n))
		}
		for _, ip := range addresses {
			with(word("ip", ip))
		}
		for _, id := range []string{"{other}", "{stranger}", "\x01", "{\x00*39}\x01"} {
			with(word("replicaof", id))
		}
	}
	for _, n := range limits(64) {
		add("PING", word("configEpoch", n))
		add("PING", word("offset", n), "show=shards")
	}
	for _, slots := range slotLists {
		add("PING", word("slots", slots))
	}
	for bit := range 16 {
		add("PING", word("flags", 1<<bit))
	}
	for bit := range 8 {
		add("PING", hostname, word("mflags", 1<<bit))
	}
	for _, id := range []string{"{\x00*40}", "1", "{0*39}", "{other}"} {
		add("PING", word("sender", id))
	}
	for _, typ := range allTypes {
		add(valid(typ, "offset=258", "show=shards")...)
		add(valid(typ, "slots=5000", "replicaof={other}", "flags=0xffff", "state=255", "mflags=0xfc", "mflags2=0xffff", "reserved={\xff*30}")...)
		add(valid(typ, "slots=5000", "port=3")...)
	}
	// The current epoch only rises, so the packets that set it come last, in ascending order.
	for i, typ := range allTypes {
		add(valid(typ, fromStranger, word("currentEpoch", 1+i))...)
		add(valid(typ, word("currentEpoch", 1+i))...)
	}
	for _, n := range append(limits(64)[2:7], math.MaxUint64-1) {
		add("PING", word("currentEpoch", n))
	}
}

func bodies(add addPacket) {
	for _, id := range []string{"{other}", "{sender}", "{stranger}", "{\x00*40}", "{0*39}\x00", "{\xff*40}"} {
		add("FAIL", word("bytes", id))
		add("UPDATE", "u64=3", word("bytes", id), "bitmap=5")
	}
	for _, n := range limits(64) {
		add("UPDATE", word("u64", n), "bytes={other}", "bitmap=5")
	}
	for _, slots := range append(slotLists, "") {
		add("UPDATE", "u64=3", "bytes={other}", word("bitmap", slots))
	}
	for _, from := range senders {
		for _, payload := range []string{"", "abc"} {
			for _, n := range append(limits(32), 2, 3, 4, 1<<16+3) {
				add("MODULE", from, "bytes=moduleid", word("u32", n), "u8=1", word("bytes", payload))
			}
		}
		for _, n := range []uint32{0, math.MaxUint32 - 1, math.MaxUint32} { // the type byte is missing, and the total length may wrap
			add("MODULE", from, "bytes=moduleid", word("u32", n))
		}
		for _, typ := range []int{0, 127, 128, 254, 255} {
			add("MODULE", from, "bytes=moduleid", "u32=0", word("u8", typ))
		}
	}
	for _, typ := range allTypes[3:] { // only PING, PONG and MEET really have gossip and extensions to count
		add(valid(typ, "count=1")...)
		add(valid(typ, "extcount=1")...)
		add(valid(typ, "count=65535", "extcount=65535", "mflags=0")...)
	}
}

func messages(add addPacket) {
	for _, typ := range []string{"PUBLISH", "PUBLISHSHARD"} {
		send := func(from string, channel, message any, content string) {
			add(typ, from, word("u32", channel), word("u32", message), word("bytes", content), "show=messages")
		}
		for _, n := range []int{0, 1, 255, 256, 16<<10 - packetmatrix.HeaderLen - 9, 65535, 65536, 300 << 10, 1<<20 + 1} {
			send("", 1, n, fmt.Sprintf("c{m*%d}", n))
		}
		for _, n := range []int{0, 2, 256, 65536} {
			send("", n, 1, fmt.Sprintf("{c*%d}m", n))
		}
		send("", 0, 0, "")
		send("", 1, 5, "c\x00\r\n\xff ")
		send("", 3, 1, "c\x00dm")
		for _, from := range senders {
			for _, channel := range []uint32{0, 1, 2, 8, 9, 1 << 16, 1 << 31, math.MaxUint32} {
				send(from, channel, 8-channel, "cmessage") // from 9 on, the two lengths add up to 8 only if the sum wraps at 32 bits
				send(from, channel, 7, "cmessage")
			}
			for _, message := range []uint32{0, 6, 8, 1<<16 + 7, 1<<31 + 7, math.MaxUint32} {
				send(from, 1, message, "cmessage")
			}
		}
		add(valid(typ, "times=300", "show=messages")...)
		add(valid(typ, word("cut", packetmatrix.HeaderLen+9), "show=messages")...)
	}
}

func counts(add addPacket) {
	for _, start := range [][]string{{"PING"}, {"PING", fromStranger}, {"PONG"}, {"MEET"}, {"MEET", fromStranger}} {
		with := func(words ...string) { add(slices.Concat(start, words)...) }
		announced, most := []int{0, 1, 2, 3, 256, 65535}, 2
		if start[0] != "PING" { // PING, PONG and MEET share their code, so PONG and MEET need fewer values
			announced, most = []int{0, 1, 2}, 1
		}
		for n := range most + 1 {
			for _, count := range announced {
				with(append(slices.Repeat([]string{"gossip={other}"}, n), word("count", count))...)
				for _, flag := range []string{"", "mflags=0"} {
					with(append([]string{hostname, unknownExt}[:n:n], word("extcount", count), flag)...)
				}
			}
		}
		with(hostname, "count=1")
		with("gossip={other}", "count=0", "extcount=1")
		lengths := []uint32{0, 4, 7, 8, 9, 12, 15, 17, 24, 32, 40, 65528, 65535, 65536, 65536 + 16, 1<<31 + 16}
		if start[0] != "PING" {
			lengths = []uint32{0, 15, 24, 65536 + 16}
		}
		for _, n := range lengths {
			with(hostname, word("ext.length", n), "ext=77:x")
			with("ext=77:x", hostname, word("ext.length", n))
		}
	}
	add("PING", "count=65535", "extcount=65535")
	add(slices.Concat([]string{"PING"}, slices.Repeat([]string{"gossip={other}"}, 3), []string{"gossip={stranger}", hostname})...)
	add(slices.Concat([]string{"PING"}, slices.Repeat([]string{unknownExt}, 8), []string{hostname})...)
}

func gossipFields(add addPacket) {
	for _, typ := range gossipTypes {
		for _, from := range senders {
			add(typ, from, "gossip={stranger}")
			add(typ, from, "gossip={other}", "gossip={stranger}", "gossip.port=3", "gossip.cport=1")
		}
		for _, ip := range addresses {
			add(typ, "gossip={stranger}", word("gossip.ip", ip))
		}
	}
	with := func(w string) { add("PING", "gossip={stranger}", w) }
	for _, n := range limits(16) {
		with(word("gossip.port", n))
	}
	for _, n := range deadPorts {
		with(word("gossip.cport", n))
	}
	for bit := range 16 {
		with(word("gossip.flags", 1|1<<bit))
	}
	with("gossip.flags=0")
	with("gossip.flags=2")
	with("gossip.unused=0xffff")
	for _, id := range []string{"{stranger}", "{other}", "{sender}"} {
		add("PING", word("gossip", id), "gossip.ping=0xffffffff", "gossip.pong=0xffffffff")
		add("PING", word("gossip", id), word("gossip", id), "gossip.port=3")
		add("PING", word("gossip", id), "gossip.flags=9")
	}
	for _, id := range []string{"{\x00*40}", "{0*39}\x00", "{0*39}G", "{0*20}-"} { // an invalid id voids the gossip entries around it too
		add("PING", "gossip={stranger}", "gossip={other}", word("gossip.id", id))
		add("PING", "gossip={other}", word("gossip.id", id), "gossip={stranger}")
	}
}

func ttl(seconds uint64) string { return string(binary.BigEndian.AppendUint64(nil, seconds)) }

// forgotten returns the word for an extension that tells the receiver to forget the node id for some seconds.
func forgotten(id string, seconds uint64) string { return "ext=2:" + id + ttl(seconds) }

// followers are what a packet may have after the extension under test. A parser that reads beyond that extension then finds nothing, only the
// header of another extension, or enough bytes.
var followers = []string{"", unknownExt, "ext=24929:{f*40}"}

// inEveryPlace adds packets that have an extension of the type typ with each payload: a PING for each of [followers], a PING from an unknown
// sender, a PONG and a MEET.
func inEveryPlace(add addPacket, typ int, show string, payloads ...string) {
	for _, payload := range payloads {
		ext := fmt.Sprintf("ext=%d:%s", typ, payload)
		for _, follower := range followers {
			add("PING", ext, follower, show)
		}
		add("PING", fromStranger, ext, show)
		add("PONG", "gossip={other}", ext, show)
		add("MEET", ext, show)
	}
}

// texts are the payloads for an extension that holds a name, such as a host name: empty, with the terminating NUL at each end of the padding,
// without a NUL, and with bytes after it.
var texts = []string{"", "\x00", "x\x00", "{x*7}\x00", "{x*8}\x00", "{x*8}", "x\x00 ,\n", "{x*255}\x00", "{x*256}\x00", "{x*65519}\x00"}

func extensionShapes(add addPacket) {
	inEveryPlace(add, 0, "", texts...)
	inEveryPlace(add, 2, "show=pong", "", "{b*32}", "{other}", "{other}"+ttl(100_000), "{other}"+ttl(100_000)+"more")
	inEveryPlace(add, 5, "", "", "x\x00")
	for _, typ := range []int{9, 0x100, 0x102, 0x8000, 0xffff} {
		add("PING", fmt.Sprintf("ext=%d:{other}{\x00*8}", typ))
	}
	for _, seconds := range []uint64{0, 1} { // such short times expire before a PONG can show them
		add("PING", forgotten("{other}", seconds))
	}
	for _, seconds := range []uint64{1 << 16, 1 << 31, 1 << 32, 0x0102030405060700} {
		add("PING", forgotten("{other}", seconds), "show=pong")
	}
	add("PING", forgotten("{stranger}", 100_000), "show=pong")
	add("PING", "gossip={stranger}", forgotten("{stranger}", 100_000), forgotten("{other}", 200_000), "show=pong")
	add("PING", hostname, "ext.unused=0xffff")
	add("PING", hostname, "ext=0:second\x00")
	add("PING", hostname, "ext=0:\x00")
	add("PING", "ext=1:n\x00", forgotten("{other}", 100_000), "ext=3:{shard}", "ext=4:{secret}", hostname, "show=pong")
	// A node keeps the smallest secret that it has seen, so these packets come last, in descending order of their secrets.
	inEveryPlace(add, 4, "show=pong", "{z*40}", "{secret}", "{secret}more", "{**32}", "")
}

// classLimits are the characters at both ends of the controls, the digits, the letters and the bytes above ASCII, and the characters just outside
// those ranges.
const classLimits = "\x01\t\n\r\x1f /09:@AFGZ[`afgz{~\x7f\x80\xff"

const punctuation = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"

// eachCharacter calls do with every character of a text.
func eachCharacter(text string, do func(c string)) {
	for i := range len(text) {
		do(text[i : i+1])
	}
}

func characters(add addPacket) {
	eachCharacter(classLimits+punctuation, func(c string) {
		add("PING", "ext=0:x"+c+"y\x00")
		add("PING", "gossip={stranger}", "gossip.ip=::1%x"+c+"y")
	})
	eachCharacter(classLimits+"\x00-", func(c string) { add("PING", "gossip={stranger}", word("gossip.id", c)) })
	eachCharacter("\x01 !,-@Z_\x7f\x80", func(c string) {
		add("PING", "ext=0:"+c+"\x00")
		add("PING", "ip=::1%x"+c)
		add("MEET", fromStranger, "ip=::1%x"+c)
	})
}

func savedFields(add addPacket) {
	const show = "show=conf"
	inEveryPlace(add, 1, show, texts[:len(texts)-1]...)
	inEveryPlace(add, 3, show, "", "{d*32}", "{shard}", "{shard}more", "{\x00*40}")
	eachCharacter(classLimits+punctuation, func(c string) { add("PING", "ext=1:x"+c+"y\x00", show) })
	eachCharacter(classLimits, func(c string) { add("PING", "ext=3:"+c+"{d*39}", show) })
	add("PING", "ext=3:{d*39}G", show)
	for _, n := range limits(16) {
		add("PING", word("pport", n), show)
		add("PING", "gossip={stranger}", word("gossip.pport", n), show)
	}
	add("MEET", fromStranger, "pport=258", show)
}
