package packetmatrix_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func parse(t *testing.T, line string) *packetmatrix.Packet {
	t.Helper()
	p, err := packetmatrix.Parse(strings.Fields(line))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

var scene = packetmatrix.Scene{Peer: strings.Repeat("e", 40), Number: 7}

const (
	sender = "000000000000000000000000000000000a000007"
	other  = "000000000000000000000000000000000b000007"
)

// The codec is held to packets that were captured from Redis, so it checks this second layout.
func TestWordsMeanWhatTheCodecReads(t *testing.T) {
	for line, wants := range map[string][]string{
		"MEET port=258 pport=3 cport=4 ip=::1 currentEpoch=5 offset=6 slots=0,7-9 replicaof={other} flags=2 state=1": {
			"MEET sender=" + sender, "port=258 pport=3 cport=4 ip=::1", "currentEpoch=5 configEpoch=2 offset=6", "slots=0,7-9 replicaof=" + other,
			"flags=replica state=fail",
		},
		"PING gossip={other} gossip.ip=::1 gossip.port=3 gossip.pport=4 gossip.ping=5 gossip.pong=6 ext=0:{h*3}\x00 ext=3:{other}": {
			"gossip " + other + " addr=::1:3@2 pport=4 flags=master ping=5 pong=6", `ext hostname "hhh"`, "ext shardid " + other,
		},
		"UPDATE u64=3 bytes={other} bitmap=16383": {other, "configEpoch=3", "slots=16383"},
		"PUBLISHSHARD u32=1 u32=2 bytes=cmm":      {"PUBLISHSHARD", `"c"`, `"mm"`},
	} {
		frame := parse(t, line).Frame(scene)
		text := bus.Redis.FrameText(frame)
		for _, want := range wants {
			if bus.Check(frame).Rule != bus.RuleNone || !strings.Contains(text, want) {
				t.Errorf("%s: want a valid packet with %s, got %v:\n%s", line, want, bus.Check(frame), text)
			}
		}
	}
}

func TestWritesEndWithAFenceOfAnotherType(t *testing.T) {
	for line, fence := range map[string]bus.Type{"PING lead=3000 times=2 cut=9": bus.TypeMFStart, "MFSTART lead=3000 times=2 cut=9": bus.TypeAuthAck} {
		p := parse(t, line)
		writes := p.Writes(scene)
		packets, found := bytes.CutPrefix(slices.Concat(writes...)[3000:], bytes.Repeat(p.Frame(scene), 2))
		if len(writes[0]) != 3009 || !found || bus.Check(packets).Rule != bus.RuleVersion || bus.View(packets).Type() != fence {
			t.Errorf("%s: want the lead, two packets and a fence of type %s, cut after 3009 bytes", line, fence)
		}
	}
}

func TestParseNamesTheWordAndTheCause(t *testing.T) {
	for line, want := range map[string]string{
		"":                                  "a packet type is missing",
		"PINK":                              `unknown packet type "PINK"`,
		"PING count":                        `word "count": want key=value`,
		"PING cuont=1":                      `word "cuont=1": unknown key (did you mean`,
		"PING count=65536":                  "want a number of at most 16 bits",
		"PING sig=RCmbx":                    "want at most 4 bytes",
		"PING slots=9-1":                    `"9-1" is no slot`,
		"PING slots=16384":                  `"16384" is no slot`,
		"PING ext.length=8":                 "no ext= comes before it",
		"PING ext=hostname:h":               "with a number as the type",
		"PING size=100":                     "want a number from 2256",
		"PING cut=2256":                     "the packet has only 2256 bytes",
		"PING truncate=2257":                "the packet has only 2256 bytes",
		"PING times=100000":                 "a step sends at most",
		"PING show=all":                     "want one of",
		"PING bytes={x*9999999}{y*9999999}": "want at most",
		"PING gossip={other} size=2256 gossip.port=1": "no gossip= comes before it",
	} {
		if _, err := packetmatrix.Parse(strings.Fields(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: want an error with %q, got %v", line, want, err)
		}
	}
}

func TestChangesHaveOnlyWhatThePacketChanged(t *testing.T) {
	const myself = "ffffffffffffffffffffffffffffffffffffffff 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n"
	before := &packetmatrix.State{
		Nodes: myself + sender + " 127.0.0.1:1@2 master - 0 0 0 disconnected\n" + other + " 127.0.0.1:1@2 master - 0 0 0 disconnected\n",
		Info:  "cluster_current_epoch:0\r\ncluster_stats_messages_ping_sent:1\r\ncluster_stats_messages_ping_received:4\r\n",
	}
	after := &packetmatrix.State{
		Nodes: sender + " 127.0.0.1:1@2,x y\nz master - 1799072089357 0 2 connected 5 7-9\n" + myself +
			"1234567890123456789012345678901234567890 ::1:3@2 handshake - 0 0 0 disconnected\n",
		Info: "cluster_current_epoch:3\r\ncluster_stats_messages_ping_sent:2\r\ncluster_stats_messages_ping_received:5\r\n" +
			"cluster_stats_messages_mfstart_received:1\r\n",
	}
	want := []string{
		"| link:kept", "| current_epoch:3", "| new_address:::1:3@2", "| new_flags:handshake", "| other:forgotten", "| ping_received:1",
		"| sender_epoch:2", `| sender_hostname:"x y\nz"`, "| sender_slots:5 7-9",
	}
	if got := scene.Changes(parse(t, "PING"), before, after); !slices.Equal(got, want) {
		t.Errorf("want %q\ngot  %q", want, got)
	}
	if got := scene.Changes(parse(t, "PING"), before, before); !slices.Equal(got, []string{"| link:lost"}) {
		t.Errorf("without a counted fence, want only a lost link, got %q", got)
	}
}

func TestEveryKindOfHarmIsRecorded(t *testing.T) {
	sheets, err := packetmatrix.Unsafe()
	if err != nil {
		t.Fatal(err)
	}
	var harms []string
	for _, sheet := range sheets {
		for _, packet := range packetmatrix.Packets(sheet) {
			if harms = append(harms, packet.Expect...); packet.Expect == nil || !sheet.Header.TargetOnly {
				t.Errorf("%s: %s has no recorded harm, or is compared", sheet.Name(), packet.Text())
			}
		}
	}
	for _, want := range []string{packetmatrix.Fails, packetmatrix.ReadsBeyond, packetmatrix.Corrupts} {
		if !slices.Contains(harms, want) {
			t.Errorf("there is no packet on which Redis %s", want)
		}
	}
}
