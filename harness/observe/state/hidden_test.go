package state

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

func firstView(want, got []View) string {
	if i := FirstDifferent(want, got); i >= 0 {
		return want[i].Name
	}
	return ""
}

func TestHidden(t *testing.T) {
	views := func(shards, conf string) []View {
		return []View{{"nodes", []string{"n"}, ""}, {"shards", []string{shards}, ""}, {"conf", []string{conf, "vars currentEpoch 1"}, ""}}
	}
	o, v := views("a", "id 127.0.0.1:1@2,,tls-port=0 master"), views("b", "id 127.0.0.1:1@2 master")
	for _, tc := range []struct {
		hide []string
		want string
	}{
		{nil, "shards"},
		{[]string{"shards"}, "conf"},
		{[]string{"shards", "conf"}, ""},
		{[]string{"shards", ConfAddress}, ""},
		{[]string{ConfAddress}, "shards"},
	} {
		h, err := Hide(tc.hide)
		if err != nil {
			t.Fatal(err)
		}
		if got := firstView(h.Apply(o), h.Apply(v)); got != tc.want {
			t.Errorf("%v: %q, want %q", tc.hide, got, tc.want)
		}
	}
	h, _ := Hide([]string{ConfAddress})
	if got := firstView(h.Apply(views("a", "id x master")), h.Apply(views("a", "id y slave"))); got == "" {
		t.Error("more is hidden than the address")
	}
	if o[1].Lines[0] != "a" || !strings.Contains(o[2].Lines[0], "tls-port") {
		t.Errorf("what was hidden is lost: %v", o)
	}
	if _, err := Hide([]string{"nodes"}); err == nil {
		t.Error("nodes can be hidden")
	}
}

func TestOnlyRandomIDsAreHidden(t *testing.T) {
	random, known := strings.Repeat("a", bus.IDLen), strings.Repeat("b", bus.IDLen)
	nodes := random + " 127.0.0.1:2@2 handshake - 0 0 0 disconnected\n" + known + " 127.0.0.1:3@3 master - 0 0 0 connected\n"
	if got := hideHandshakes(random+" "+known, nodes); got != "<handshake> "+known {
		t.Error(got)
	}
}
