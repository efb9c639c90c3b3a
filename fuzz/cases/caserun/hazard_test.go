package caserun

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// A command or packet that makes a node show an invalid address is a hazard.
func TestHazard(t *testing.T) {
	const head = casetest.PacketHeader + "\n" +
		"node a\n----\n\npuppet p\n----\n\np dial a\n----\n\n"
	for _, tc := range []struct{ steps, want string }{
		{"a CONFIG SET cluster-announce-ip 192.0.2.9\n----\n", ""},
		{"a CONFIG SET cluster-announce-ip \"\"\n----\n", ""},
		{"a CONFIG SET cluster-announce-ip \"::1\\x00x\"\n----\n", ""},
		{"a CONFIG SET cluster-announce-hostname foo\n----\n", ""},
		{"a CONFIG GET cluster-announce-ip foo\n----\n", ""},
		{"a CONFIG SET cluster-announce-ip foo\n----\n", twin.NoAddress},
		{"a CONFIG SET cluster-announce-port 1 Cluster-Announce-IP 127.\n----\n", twin.NoAddress},
		{"a send config set cluster-announce-ip 1\n----\n", twin.NoAddress},
		{"a MULTI\n----\n\na GET k\n----\n\na/b CLUSTER MYSHARDID\n----\n\na EXEC\n----\n\na CLUSTER MYSHARDID\n----\n", ""},
		{"a MULTI\n----\n\na GET k\n----\n\na CLUSTER MYSHARDID\n----\n\na EXEC\n----\n", maskedElsewhere},
		{"a CONFIG SET cluster-link-sendbuf-limit 1\n----\n\np send PING\n----\n", linkClosedByTimer},
		{"a CONFIG SET cluster-link-sendbuf-limit 1mb\n----\n\np send PING\n----\n", ""},
		{"p send PING\n----\n\na CONFIG SET cluster-link-sendbuf-limit 1\n----\n", ""},
		{"a send GET k\n----\n\na GET k\n----\n\na GET k\n----\n", ""},
		{"a send CLIENT INFO\n----\n\na recv within=1s\n----\n\na CLIENT INFO\n----\n", ""},
		{"a send CLIENT INFO\n----\n\na GET k\n----\n", maskedElsewhere},
		{"a send GET k\n----\n\na CLIENT INFO\n----\n", maskedElsewhere},
		{"a/x send GET k\n----\n\na CLIENT INFO\n----\n", ""},
		{"a HRANDFIELD h -9223372036854775807\n----\n", endlessSample},
		{"a HRANDFIELD h -5\n----\n", ""},
		{"a/r RDBCHANNEL\n----\n+SLOTSSNAPSHOT\n\na/r PING\n----\n", writeAfterSnapshot},
		{"a/r RDBCHANNEL\n----\n+SLOTSSNAPSHOT\n\na/r recv within=1s\n----\n\na/m PING\n----\n", ""},
		{"p send MEET\n----\n", ""},
		{"p send MEET ip=127.\n----\n", twin.NoAddress},
		{"p send MEET port=0\n----\n", twin.PortZero},
	} {
		c := casetest.Parse(t, "x.case", head+tc.steps)
		if got := Hazard(c, nil); got != tc.want {
			t.Errorf("%s: %q, want %q", tc.steps, got, tc.want)
		}
	}
}

// A malformed command changes nothing, so it does not make the REPLICATE that crashes Redis safe.
func TestRefusedCommandHasNoEffect(t *testing.T) {
	const setup = "puppet p\n----\n\npuppet q\n----\n\nnode a\n" +
		"5555555555555555555555555555555555555555 127.0.0.1:0@0 myself,slave $p.id 0 0 1 connected\n" +
		"$p.id $p.addr@$p.cport master - 0 0 1 connected\n$q.id $q.addr@$q.cport master - 0 0 2 connected\n----\n\na CLUSTER ADDSLOTS 0\n----\n\n"
	for command, want := range map[string]string{"FLUSHSLOTS": "", "FLUSHSLOTS x": "own-master"} {
		c := casetest.Parse(t, "x.case", setup+"a CLUSTER "+command+"\n----\n\na CLUSTER REPLICATE $q.id\n----\n")
		if got := Hazard(c, nil); got != want {
			t.Errorf("after %s: %q, want %q", command, got, want)
		}
	}
}
