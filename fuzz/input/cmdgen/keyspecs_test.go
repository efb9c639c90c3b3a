package cmdgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

func TestCallsFromTheTableAlone(t *testing.T) {
	undocumented := NewCatalog(commands.Table(), nil)
	for name, want := range map[string]string{
		"get":         "GET @k",
		"mset":        "MSET @k 2130706433 @k 2130706433",
		"blpop":       "BLPOP @k @k 2130706433",
		"zunionstore": "ZUNIONSTORE @k 2 @k @k",
		"eval":        "EVAL 2130706433 2 @k @k",
		"xread":       "XREAD STREAMS @k @k 2130706433 2130706433",
		"object|freq": "OBJECT FREQ @k",
	} {
		if got := matrix.Spell(undocumented.ByName[name].SpecifiedRow().Calls[0]); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestDocumentedCallsAgreeWithTheirSpecifications(t *testing.T) {
	for _, c := range LoadCatalog().All {
		if r := c.Row(); r.Held == "" && matrix.CountKeys(r.Calls[0]) > 0 && !c.agreesWithSpecs(r.Calls[0]) {
			t.Errorf("%s has its keys at %v", matrix.Spell(r.Calls[0]), c.keysOf(r.Calls[0]))
		}
	}
}

func TestKeysFollowStartFromAndNotKey(t *testing.T) {
	for call, want := range map[string][]int{
		"xreadgroup GROUP streams c STREAMS k 0": {5},
		"georadius store 1 1 1 m STORE k":        {1, 7},
		"spublish channel message":               nil,
	} {
		words := strings.Fields(call)
		if got := LoadCatalog().ByName[words[0]].keysOf(words); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", call, got, want)
		}
	}
	if got := afterKeyword(commands.KeySpec{Keyword: "KEYS", StartFrom: -2}, strings.Fields("MIGRATE AUTH keys KEYS keys")); got != 4 {
		t.Errorf("from the end, the keys begin at %d", got)
	}
}
