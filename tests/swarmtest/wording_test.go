//go:build slow

package swarmtest

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// otherWords gives the swarm's last request an error that does not quote it.
var otherWords = instead("end-of-trace", []string{"GET"})

func TestEndOfRepliesInOtherWords(t *testing.T) {
	t.Parallel()
	p := poolWith(t, otherWords)
	const subscriber = lone + "master/c do SUBSCRIBE a b\n"
	for name, text := range map[string]string{
		"subscriber":       subscriber,
		"with messages":    subscriber + "master/d do PUBLISH a 1\nmaster/c do PING\nmaster/d do PUBLISH b 2\n",
		"with refusals":    subscriber + "master/c do GET {b}k\nmaster/c do SUBSCRIBE\nmaster/c do PSUBSCRIBE a* b* c*\n",
		"leaving channels": subscriber + "master/c do SSUBSCRIBE {b}s\nmaster/c do UNSUBSCRIBE\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if res, err := p.Run(t.Context(), parse(t, text), drive.Options{}); err != nil || res.Violations != nil {
				t.Error(res.Violations, err)
			}
		})
	}
}

// In a transaction, ECHO is only queued. The replies are checked all the same.
func TestOpenTransactionInOtherWords(t *testing.T) {
	t.Parallel()
	var unchecked [2]int
	for i, f := range []fault{{}, otherWords} {
		res, err := poolWith(t, f).Run(t.Context(), parse(t, lone+"master/c do MULTI\n"), drive.Options{})
		if err != nil || res.Violations != nil {
			t.Fatal(res.Violations, err)
		}
		unchecked[i] = res.Facts[outcome.NotPromised]
	}
	if unchecked[0] != unchecked[1] {
		t.Errorf("%d checks are left out, and %d in Redis's words", unchecked[1], unchecked[0])
	}
}
