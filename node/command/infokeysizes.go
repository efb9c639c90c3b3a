package command

import (
	"fmt"
	"math/bits"
	"strings"

	"github.com/slotdiff/slotdiff/node/store"
)

const keySizes = "keysizes"

// sizedKinds are the types that INFO keysizes shows, in its order.
var sizedKinds = []struct {
	kind       store.Kind
	name, unit string
}{
	{store.String, "strings", "sizes"},
	{store.List, "lists", "items"},
	{store.Set, "sets", "items"},
	{store.SortedSet, "zsets", "items"},
	{store.Hash, "hashes", "items"},
}

// infoKeySizes says how many values of each type have how many elements or bytes, by powers of two. Mirrors server.c:sdscatHistograms.
func infoKeySizes(e *Engine, add func(string, any)) {
	for _, k := range sizedKinds {
		showHistogram("db0_distrib_"+k.name+"_"+k.unit, &e.DB.Sizes()[k.kind], add)
	}
}

// infoKeyMemory adds the histograms of memory. It visits every element of every key, so INFO calls it only if the section is named.
func infoKeyMemory(e *Engine, add func(string, any)) {
	if !e.tracksMemory {
		return
	}
	var memory store.Sizes
	e.DB.Values(func(o *store.Object) {
		if o.Kind != store.String {
			memory[o.Kind][bits.Len(uint(o.Bytes()))]++
		}
	})
	for _, k := range sizedKinds {
		showHistogram("db0_distrib_"+k.name+"_sizes", &memory[k.kind], add)
	}
}

// assertKeySizes ends the node if the histograms are not those of the keys (DEBUG KEYSIZES-HIST-ASSERT).
// Mirrors db.c:dbgAssertKeysizesHist.
func (e *Engine) assertKeySizes(c *Client) {
	if kept, counted := e.DB.Sizes(), e.DB.CountSizes(); *kept != *counted {
		panic(fmt.Sprintf("node/command: after %s the key size histograms are %v, but the keys give %v", c.cmd.Name, *kept, *counted))
	}
}

// wantsMemoryTracked reports whether a directive asks for what values take up. Mirrors config.c:updateMemoryTrackingEnabled.
func (e *Engine) wantsMemoryTracked() bool {
	return e.slotStatsEnabled().mem || e.Config.Bool("key-memory-histograms")
}

func showHistogram(name string, h *store.Histogram, add func(string, any)) {
	var bins []string
	for size, n := range h {
		if n > 0 {
			bins = append(bins, fmt.Sprintf("%s=%d", binName(size), n))
		}
	}
	if len(bins) > 0 {
		add(name, strings.Join(bins, ","))
	}
}

// binName is the least number of so many bits, with a unit.
func binName(length int) string {
	if length == 0 {
		return "0"
	}
	power, unit := length-1, ""
	if power >= 10 {
		unit = string("KMGTPE"[power/10-1])
	}
	return fmt.Sprintf("%d%s", 1<<(power%10), unit)
}
