package compare

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Omitted fields are removed from every text form of a packet, and nothing else is.
func TestOmitText(t *testing.T) {
	o, err := bus.ParseOmit("flags=extensions,0x1800 mflags=ext ext=shardid,7")
	if err != nil {
		t.Fatal(err)
	}
	const text = `PONG sender=$a.id
  currentEpoch=1 configEpoch=1 offset=0
  flags=master,myself,extensions,0x1800 state=ok mflags=050000
  gossip $b.id addr=$b.addr@$b.cport pport=0 flags=master,0x1800 ping=0 pong=0
  ext shardid <shard>
  ext hostname "flags=0x1800"
  ext 7 payload=00
PONG gossip=0 ext=shardid,hostname
PONG gossip=0 ext=shardid`
	const want = `PONG sender=$a.id
  currentEpoch=1 configEpoch=1 offset=0
  flags=master,myself state=ok mflags=010000
  gossip $b.id addr=$b.addr@$b.cport pport=0 flags=master,0x1800 ping=0 pong=0
  ext hostname "flags=0x1800"
PONG gossip=0 ext=hostname
PONG gossip=0 ext=-`
	if got := strings.Join(omitText(o, strings.Split(text, "\n")), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
