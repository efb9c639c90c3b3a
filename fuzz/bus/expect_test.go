package bus

import (
	"net"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The model counts as wrong only if both sides fail in the same way. Anything else is a difference.
func TestAwaitExpected(t *testing.T) {
	l := busgen.Link{Actor: busgen.ActorP, Which: busgen.Out}
	pong := busgen.AppendFence(nil, l, nil)
	bus.View(pong).SetType(bus.TypePong)
	for _, tc := range []struct {
		what           string
		oracle, target string
		alike          bool
		fails          [2]bool
	}{
		{"both answer", "answer", "answer", true, [2]bool{}},
		{"neither answers", "silence", "silence", true, [2]bool{true, true}},
		{"both close", "close", "close", true, [2]bool{true, true}},
		{"the target is silent", "answer", "silence", false, [2]bool{false, true}},
		{"the target closes where the oracle is silent", "silence", "close", false, [2]bool{true, true}},
	} {
		t.Run(tc.what, func(t *testing.T) {
			ln := &lane{}
			for i, does := range []string{tc.oracle, tc.target} {
				here, there := net.Pipe()
				t.Cleanup(func() { here.Close(); there.Close() })
				s := &side{within: 50 * time.Millisecond}
				s.links[l.Index()] = &conn{nc: here}
				ln.sides[i] = s
				switch does {
				case "answer":
					go there.Write(pong)
				case "close":
					there.Close()
				}
			}
			errs := ln.awaitExpected(&busgen.Step{Do: busgen.DoSend, Link: l, Await: 1})
			if alike := compareWaits(l, errs).none(); alike != tc.alike || (errs[0] != nil) != tc.fails[0] ||
				(errs[1] != nil) != tc.fails[1] {
				t.Errorf("%v, alike %t", errs, alike)
			}
		})
	}
}
