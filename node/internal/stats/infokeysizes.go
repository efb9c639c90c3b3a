package stats

import (
	"fmt"
	"math/bits"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/store"
)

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

// InfoKeySizes adds a power-of-two histogram of value sizes for each type. Mirrors server.c:sdscatHistograms.
func (s *Stats) InfoKeySizes(add func(string, any)) {
	for _, k := range sizedKinds {
		showHistogram("db0_distrib_"+k.name+"_"+k.unit, &s.DB.Sizes()[k.kind], add)
	}
}

// InfoKeyMemory adds the histograms of memory. It visits every element of every key, so INFO calls it only if the section is named.
func (s *Stats) InfoKeyMemory(add func(string, any)) {
	if !s.TracksMemory {
		return
	}
	var memory store.Sizes
	s.DB.Values(func(o *store.Object) {
		if o.Kind != store.String {
			memory[o.Kind][bits.Len(uint(o.Bytes()))]++
		}
	})
	for _, k := range sizedKinds {
		showHistogram("db0_distrib_"+k.name+"_sizes", &memory[k.kind], add)
	}
}

// AssertKeySizes panics if the histograms do not match the keys (DEBUG KEYSIZES-HIST-ASSERT). Mirrors db.c:dbgAssertKeysizesHist.
func (s *Stats) AssertKeySizes(c *client.Conn) {
	if kept, counted := s.DB.Sizes(), s.DB.CountSizes(); *kept != *counted {
		panic(fmt.Sprintf("node/command: after %s the key size histograms are %v, but the keys give %v", c.Cmd.Name, *kept, *counted))
	}
}

// WantsMemoryTracked reports whether a directive needs the memory usage of values. Mirrors config.c:updateMemoryTrackingEnabled.
func (s *Stats) WantsMemoryTracked() bool {
	return s.Settings.SlotStats.Memory || s.Settings.KeyMemoryHistograms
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

// binName formats the smallest number of that bit length, with a unit suffix.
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

// InfoKeyspace adds the fields of INFO keyspace.
func (s *Stats) InfoKeyspace(add func(string, any)) {
	if n := s.DB.Len(); n > 0 {
		ttl, _ := s.DB.Expiry(s.Clock.Now.Ms())
		add("db0", fmt.Sprintf("keys=%d,expires=%d,avg_ttl=%d,subexpiry=%d", n, s.DB.Expires(), ttl, s.DB.WithFields()))
	}
}
