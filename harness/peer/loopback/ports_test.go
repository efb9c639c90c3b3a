package loopback

import (
	"errors"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// The guards of these tests only read text. They take one port for that of another program.
const taken = 7379

func refusingTaken() Guard {
	return Guard{}.Refusing(func(port uint16) bool { return port == taken })
}

func wantPortRefused(t *testing.T, what string, err error, refused bool) {
	t.Helper()
	if e, ok := errors.AsType[*PortError](err); ok != refused || ok && e.Port != taken {
		t.Errorf("%q: %v, want refused: %v", what, err, refused)
	}
}

func TestPortsInCommands(t *testing.T) {
	for command, refused := range map[string]bool{
		"MIGRATE 127.0.0.1 7379 k 0 1000":         true,
		"MIGRATE LocalHost +07379x k 0 1000":      true,
		"MIGRATE 127.0.0.1 4294974675 k 0 1000":   true,
		`MIGRATE "127.0.0.1\x00x" 7379 k 0 1000`:  true,
		"REPLICAOF ::1 7379":                      true,
		"REPLICAOF 0:0:0:0:0:0:0:1 7379":          true,
		"CLUSTER MEET 127.0.0.2 1 7379":           true,
		"REPLCONF listening-port 7379":            true,
		"CONFIG SET cluster-announce-port 7379":   true,
		"A.NEW.COMMAND to 127.0.0.1:7379":         true,
		"A.NEW.COMMAND to [::1]:7379":             true,
		`EVAL "redis.call('x','127.0.0.1',7379)"`: true,
		"MIGRATE 127.0.0.1 7380 k 0 7379":         false,
		"CLUSTER MIGRATION IMPORT 7379 7379":      false,
		"SET k 7379":                              false,
	} {
		args := split([]byte(command))
		wantPortRefused(t, command, refusingTaken().Literal().Command(args...), refused)
		wantPortRefused(t, "as an actor's port: "+command, refusingTaken().Literal(taken).Command(args...), false)
		wantPortRefused(t, "as sent: "+command, refusingTaken().Command(args...), false)
		wantPortRefused(t, "in a namespace: "+command, In(Isolated(t.Context())).Refusing(refusingTaken().refuses).Literal().Command(args...), false)
	}
}

func TestPortsAtStart(t *testing.T) {
	g := refusingTaken().Literal()
	wantPortRefused(t, "a directive", g.Start([][2]string{{"replicaof", "127.0.0.1 7379"}}, nil), true)
	for content, refused := range map[string]bool{
		strings.Repeat("a", bus.IDLen) + " 127.0.0.1:1@7379 master - 0 0 0 connected\n":   true,
		strings.Repeat("a", bus.IDLen) + " 127.0.0.1:1@2 master - 0 0 0 connected 7379\n": false,
		"*3\r\n$9\r\nREPLICAOF\r\n$9\r\n127.0.0.1\r\n$4\r\n7379\r\n":                      true,
	} {
		wantPortRefused(t, content, g.Start(nil, map[string][]byte{"file": []byte(content)}), refused)
	}
}

func TestPortsInPackets(t *testing.T) {
	packet := func(ofSender, inGossip uint16) []byte {
		return (&bus.Packet{CPort: ofSender, Body: &bus.Ping{Gossip: []bus.Gossip{{}, {Port: inGossip}}}}).Seal().Append(nil)
	}
	g := refusingTaken().Literal()
	wantPortRefused(t, "other ports", g.Frame(packet(1, 2)), false)
	wantPortRefused(t, "the header", g.Frame(packet(taken, 2)), true)
	wantPortRefused(t, "the gossip", g.Frame(packet(1, taken)), true)
}
