//go:build linux && slow

package virtual

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
)

func TestShortIOCutsCallsAndLosesNothing(t *testing.T) {
	const parts, firstPart = 100, 300 // as in toy.c
	var text strings.Builder
	for i := range parts * firstPart {
		text.WriteString(strconv.Itoa(i) + ",")
	}
	sent, d := text.String()[:parts*firstPart+parts*(parts-1)/2], toy(t, "-rdynamic")
	// run returns how many reads, writes and writevs were short, each followed by how many would have blocked.
	run := func(seed uint64, short bool) []string {
		config := configOf(t, seed)
		config.ShortIO = short
		w := must(New(t.Context(), config))
		defer w.Close()
		n, reply := must(w.Start(d, oracle.NodeSpec{Name: "a"})), ""
		conn := must(w.Dial(n.Started.Addr(), func(p []byte) { reply += string(p) }))
		for _, request := range []string{">", sent} {
			conn.Send([]byte(request))
			w.Sleep(0)
		}
		counts, ok := strings.CutPrefix(reply, sent)
		if !ok || counts == "" {
			t.Fatalf("seed %d: want the %d bytes back without a wait, got %d: %.80q", seed, len(sent), len(reply), reply)
		}
		return strings.Fields(counts)
	}
	if counts := run(1, false); !slices.Equal(counts, slices.Repeat([]string{"0"}, 6)) {
		t.Errorf("without ShortIO: %v", counts)
	}
	counts := run(1, true)
	if slices.Contains(counts, "0") {
		t.Errorf("want each kind of call to be short, and to block: %v", counts)
	}
	if again, other := run(1, true), run(2, true); !slices.Equal(counts, again) || slices.Equal(counts, other) {
		t.Errorf("one seed gives %v and %v, and another %v", counts, again, other)
	}
}
