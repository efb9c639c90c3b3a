package packetmatrix

import (
	"strings"
	"testing"
)

func TestRefusedLater(t *testing.T) {
	for words, want := range map[string]bool{
		"PING":                                   false,
		"PING ext=0:a-b.c\x00":                   false,
		"PING ext=0:a_b\x00":                     true,
		"PING ext=0:{x*8}":                       true,
		"PING ext=0:{x*256}\x00":                 true,
		"PING ext=0:a_b\x00 extcount=2":          false, // every release drops it
		"PING ext=1:a_b\x00":                     false,
		"PONG ext=1:a=b\x00":                     true,
		"PING ext=2:{other}":                     true,
		"PING ext=3:{shard}":                     false,
		"PING ext=3:{d*39}G":                     true,
		"PING ext=4:{**32}":                      true,
		"PING ext=77: ext.length=65544":          true,
		"PING ext=77:":                           false,
		"MEET ip=::1%{x*42}":                     true,
		"FAIL ip=::1%{x*42}":                     false,
		"PING gossip={stranger} gossip.ip=[::1]": true,
	} {
		p, err := Parse(strings.Fields(words))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.RefusedLater(); got != want {
			t.Errorf("%q: got %t", words, got)
		}
	}
}
