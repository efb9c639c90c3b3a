//go:build slow

package chaintest

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

var (
	firstFlag    = flag.Uint64("first", 1, "the seed of the first chain")
	chainsFlag   = flag.Uint64("chains", 10, "how many chains to run")
	slotdiffFlag = flag.String("slotdiff", "", "the program to test, in place of this checkout's")
	mockFlag     = flag.String("mock", "", "the program of tests/mock, in place of this checkout's")
	storiesFlag  = flag.Bool("stories", false, "print every chain, and not only the broken ones")
)

// atOnce is how many chains run in parallel at least. Many of them wait for a hang or a cluster.
const atOnce = 6

func TestMain(m *testing.M) { setuptest.AtOnce(m, atOnce) }

// programs is what all chains share.
type programs struct {
	slotdiff, mock string
	env            []string
}

func TestChains(t *testing.T) {
	longtest.Rotate(t)
	setuptest.ClearSettings(t)
	p := programs{slotdiff: program(t, *slotdiffFlag, "../../cmd/slotdiff"), mock: program(t, *mockFlag, "../mock")}
	p.env = append(os.Environ(), "XDG_STATE_HOME="+t.TempDir())
	counts := &tally{counts: map[string]int{}}
	t.Cleanup(func() { counts.report(t) })
	for i := range *chainsFlag {
		seed := *firstFlag + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			u := play(t, draw(seed), p)
			r := u.rule()
			counts.add(u, r)
			t.Log(u.outline())
			switch {
			case r.isBroken:
				t.Errorf("broken: %s\n%s", r.law, u.story())
			case r.isGivenUp:
				t.Skipf("the chain proves nothing, because a step took more than %s\n%s", hangPatience, u.story())
			case *storiesFlag:
				t.Log(u.story())
			}
		})
	}
}

// program returns the program that a flag names, or else builds the package.
func program(t *testing.T, named, pkg string) string {
	if named == "" {
		return setuptest.Build(t, t.TempDir(), pkg)
	}
	path, err := filepath.Abs(named)
	check(t, err)
	return path
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tally counts what the chains have really tested.
type tally struct {
	sync.Mutex
	chains, witnessed int
	counts            map[string]int
}

func (c *tally) add(u *user, r ruling) {
	c.Lock()
	defer c.Unlock()
	c.chains++
	if len(u.sightings) > 0 && !r.isGivenUp {
		c.witnessed++
	}
	switch {
	case r.isGivenUp:
		c.counts["given up: a step took too long on a server that hangs"]++
	case r.law != "":
		c.counts["law applied: "+r.law]++
	case r.excusedBy == nil:
		c.counts["no law applied: the reference has failed, or an exception was not needed"]++
	}
	if r.isBroken {
		c.counts["law broken: "+r.law]++
	}
	if r.law == secondLaw && u.endsGreen() {
		c.counts["green with an empty witness"]++
	}
	for _, name := range r.excusedBy {
		c.counts["green by an exception: "+name]++
	}
}

func (c *tally) report(t *testing.T) {
	t.Logf("%4d chains, %d with a witnessed fault of the target", c.chains, c.witnessed)
	for _, name := range slices.Sorted(maps.Keys(c.counts)) {
		t.Logf("%4d %s", c.counts[name], name)
	}
	if c.chains > 1 && c.witnessed == 0 { // a single chain is a repetition, and may be a healthy one
		t.Error("no chain had a witnessed fault, so the first law was not tested")
	}
}
