package stats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/slot"
)

// hotkeys is one tracking session. HOTKEYS START creates it, and it stays until the next start or HOTKEYS RESET.
type hotkeys struct {
	active bool
	count  int // how many keys are reported
	// duration is in milliseconds: the limit while the session is active, where zero means none, and its length afterwards.
	duration      int64
	ratio         int64     // one command in ratio is sampled
	slots         *slot.Set // nil means all
	cpu, net      *heavy    // nil if the metric is not tracked
	began         clock.Real
	before        env.Usage // the process's usage at the start
	micros, bytes spent
	ownMicros     int64 // the cost of the tracking itself
}

// spent is the total cost of commands with keys.
type spent struct{ all, selected, sampled int64 }

func (s *spent) add(n int64, selected, sampled bool) {
	s.all += n
	if selected {
		s.selected += n
	}
	if selected && sampled {
		s.sampled += n
	}
}

// heavy finds the keys with the largest sums in bounded memory (the Space-Saving algorithm). A new key replaces the one with the smallest
// sum and inherits that sum, so a frequent key is never missed.
type heavy struct {
	most  int
	sums  map[string]int64
	total int64
}

// heavyPerKey is how many keys are tracked for each one reported.
const heavyPerKey = 100

func newHeavy(count int) *heavy { return &heavy{most: count * heavyPerKey, sums: map[string]int64{}} }

func (h *heavy) add(key []byte, n int64) {
	h.total += n
	sum, known := h.sums[string(key)]
	if !known && len(h.sums) >= h.most {
		lightest := ""
		for k, s := range h.sums {
			if lightest == "" || s < h.sums[lightest] || s == h.sums[lightest] && k < lightest {
				lightest = k
			}
		}
		sum = h.sums[lightest]
		delete(h.sums, lightest)
	}
	h.sums[string(key)] = sum + n
}

// top returns the keys with the largest sums, in descending order.
func (h *heavy) top(count int) []string {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(h.sums)), func(k string) bool { return h.sums[k] == 0 })
	slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(h.sums[b], h.sums[a]) })
	return keys[:min(count, len(keys))]
}

// RecordHotkeys splits a command's cost evenly among its keys. A script's commands are charged with the script. Mirrors
// hotkeys.c:hotkeyStatsUpdateCurrentCmd.
func (s *Stats) RecordHotkeys(c *client.Conn, micros int64, replied int) {
	h := s.hotkeys
	if !h.active || c.Has(client.InScript) || !c.Cmd.HasKeys() {
		return
	}
	keys := c.Cmd.Keys(c.Argv, nil)
	if len(keys) == 0 {
		return
	}
	began := s.Gauges.Micros()
	selected := h.slots == nil || h.slots.Has(slot.Of(c.Argv[keys[0].Pos]))
	sampled := h.ratio == 1 || s.Rand.Uint64()%uint64(h.ratio) == 0
	bytes := int64(replied) + client.RequestSize(c.Argv)
	h.micros.add(micros, selected, sampled)
	h.bytes.add(bytes, selected, sampled)
	for _, k := range keys {
		if !selected || !sampled {
			break
		}
		if h.cpu != nil {
			h.cpu.add(c.Argv[k.Pos], micros/int64(len(keys)))
		}
		if h.net != nil {
			h.net.add(c.Argv[k.Pos], bytes/int64(len(keys)))
		}
	}
	h.ownMicros += s.Gauges.Micros() - began
}

// ExpireHotkeys ends a session that has reached its duration.
func (s *Stats) ExpireHotkeys() {
	if h := s.hotkeys; h != nil && h.active && h.duration > 0 && s.Clock.Now.Sub(h.began) >= h.duration {
		h.active, h.duration = false, s.Clock.Now.Sub(h.began)
	}
}

// InfoHotkeys adds the fields of INFO hotkeys.
func (s *Stats) InfoHotkeys(add func(string, any)) {
	if s.hotkeys != nil {
		add("hotkeys-tracking-active", cstr.BoolInt(s.hotkeys.active))
		add("hotkeys-cmd-cpu-time", s.hotkeys.ownMicros/1000)
	}
}
