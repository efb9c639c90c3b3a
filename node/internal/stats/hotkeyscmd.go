package stats

import (
	"cmp"
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// hotkeysStart mirrors the START part of hotkeys.c:hotkeysCommand.
func hotkeysStart(s *Stats, c *client.Conn) {
	if s.hotkeys != nil && s.hotkeys.active {
		c.Err("ERR hotkey tracking session already in progress")
		return
	}
	h := &hotkeys{active: true, count: 10, ratio: 1, began: s.Clock.Now, before: s.Gauges.Usage()}
	if ok := s.hotOptions(c, h); !ok {
		return
	}
	if h.cpu != nil {
		h.cpu = newHeavy(h.count)
	}
	if h.net != nil {
		h.net = newHeavy(h.count)
	}
	s.hotkeys = h
	c.OK()
}

func (s *Stats) hotOptions(c *client.Conn, h *hotkeys) bool {
	if len(c.Argv) < 4 || !table.IsOption(c.Argv[2], "metrics") {
		c.Err("ERR METRICS parameter is required")
		return false
	}
	metrics, ok := c.BoundedArg(c.Argv[3], 1, 2, "METRICS count must be > 0 and <= 2")
	if !ok {
		return false
	}
	i := 4
	for ; i < len(c.Argv) && i < 4+int(metrics); i++ {
		m := &h.cpu
		switch table.Option(c.Argv[i]) {
		case "cpu":
		case "net":
			m = &h.net
		default:
			continue
		}
		if *m != nil {
			c.Err("ERR METRICS " + map[bool]string{true: "CPU", false: "NET"}[m == &h.cpu] + " defined more than once!")
			return false
		}
		*m = &heavy{}
	}
	switch {
	case i != 4+int(metrics):
		c.Err("ERR METRICS count does not match number of metric types provided")
		return false
	case h.cpu == nil && h.net == nil:
		c.Err("ERR METRICS no valid metrics passed. Supported: CPU|NET")
		return false
	}
	for i < len(c.Argv) {
		more := i+1 < len(c.Argv)
		switch opt := table.Option(c.Argv[i]); {
		case opt == "count" && more:
			n, ok := c.BoundedArg(c.Argv[i+1], 1, 64, "COUNT must be between 1 and 64")
			if !ok {
				return false
			}
			h.count = int(n)
		case opt == "duration" && more:
			n, ok := c.BoundedArg(c.Argv[i+1], 1, 1_000_000, "DURATION must be between 1 and 1000000")
			if !ok {
				return false
			}
			h.duration = n * 1000
		case opt == "sample" && more:
			if h.ratio, ok = c.BoundedArg(c.Argv[i+1], 1, 1<<31-1, "SAMPLE ratio must be positive"); !ok {
				return false
			}
		case opt == "slots" && more:
			n, ok := s.hotSlots(c, h, i+1)
			if !ok {
				return false
			}
			i += n
		default:
			c.SyntaxError()
			return false
		}
		i += 2
	}
	return true
}

// hotSlots parses the count at index i and the slots after it, and returns the count.
func (s *Stats) hotSlots(c *client.Conn, h *hotkeys, i int) (int, bool) {
	if s.Standalone {
		c.Err("ERR SLOTS parameter cannot be used in non-cluster mode")
		return 0, false
	}
	if h.slots != nil {
		c.Err("ERR SLOTS parameter already specified")
		return 0, false
	}
	count, ok := c.BoundedArg(c.Argv[i], 1, slot.Count, "SLOTS count must be between 1 and 16384")
	if !ok {
		return 0, false
	}
	if i+int(count) >= len(c.Argv) {
		c.Err("ERR not enough slot numbers provided")
		return 0, false
	}
	own := s.Cluster.Owned()
	h.slots = &slot.Set{}
	for _, a := range c.Argv[i+1 : i+1+int(count)] {
		n, ok := resp.ParseInt(a)
		switch {
		case !ok || n < 0 || n >= slot.Count:
			c.Err(client.BadSlotError)
			return 0, false
		case !own.Has(uint16(n)):
			c.Err("ERR slot " + strconv.Itoa(int(n)) + " not handled by this node")
			return 0, false
		case h.slots.Has(uint16(n)):
			c.Err("ERR duplicate slot number")
			return 0, false
		}
		h.slots.Add(uint16(n))
	}
	return int(count), true
}

func hotkeysStop(s *Stats, c *client.Conn) {
	if s.hotkeys == nil || !s.hotkeys.active {
		c.Null()
		return
	}
	s.hotkeys.active, s.hotkeys.duration = false, s.Clock.Now.Sub(s.hotkeys.began)
	c.OK()
}

func hotkeysReset(s *Stats, c *client.Conn) {
	if s.hotkeys != nil && s.hotkeys.active {
		c.Err("ERR hotkey tracking session in progress, stop tracking first")
		return
	}
	s.hotkeys = nil
	c.OK()
}

// hotkeysGet mirrors the GET part of hotkeys.c:hotkeysCommand.
func hotkeysGet(s *Stats, c *client.Conn) {
	h := s.hotkeys
	if h == nil {
		c.Null()
		return
	}
	c.Array(1) // so that the replies of several nodes can be concatenated
	c.DeferredAs(c.Map, func() int { return h.replyFields(s, c) })
}

// replyFields replies with the pairs of HOTKEYS GET and returns their number.
func (h *hotkeys) replyFields(s *Stats, c *client.Conn) (pairs int) {
	add := func(name string, value func()) { pairs++; c.Text(name); value() }
	number := func(name string, n int64) { add(name, func() { c.Int(n) }) }
	chosen, sampling := h.slots != nil, h.ratio > 1
	number("tracking-active", int64(cstr.BoolInt(h.active)))
	number("sample-ratio", h.ratio)
	add("selected-slots", func() { replySlotRanges(c, cmp.Or(h.slots, new(s.Cluster.Owned()))) })
	if sampling && chosen {
		number("sampled-commands-selected-slots-us", h.micros.sampled)
	}
	if chosen {
		number("all-commands-selected-slots-us", h.micros.selected)
	}
	number("all-commands-all-slots-us", h.micros.all)
	if sampling && chosen {
		number("net-bytes-sampled-commands-selected-slots", h.bytes.sampled)
	}
	if chosen {
		number("net-bytes-all-commands-selected-slots", h.bytes.selected)
	}
	number("net-bytes-all-commands-all-slots", h.bytes.all)
	number("collection-start-time-unix-ms", h.began.Ms())
	duration := h.duration
	if h.active {
		duration = s.Clock.Now.Sub(h.began)
	}
	number("collection-duration-ms", duration)
	if h.cpu != nil {
		u := s.Gauges.Usage()
		number("total-cpu-time-user-ms", (u.UserCPU-h.before.UserCPU)/1000)
		number("total-cpu-time-sys-ms", (u.SystemCPU-h.before.SystemCPU)/1000)
	}
	if h.net != nil {
		number("total-net-bytes", h.net.total)
	}
	if h.cpu != nil {
		add("by-cpu-time-us", func() { replyHeaviest(c, h.cpu, h.count) })
	}
	if h.net != nil {
		add("by-net-bytes", func() { replyHeaviest(c, h.net, h.count) })
	}
	return pairs
}

func replyHeaviest(c *client.Conn, h *heavy, count int) {
	keys := h.top(count)
	c.Array(2 * len(keys))
	for _, k := range keys {
		c.IntField(k, h.sums[k])
	}
}

// replySlotRanges replies with arrays of one slot or of two, the first and the last.
func replySlotRanges(c *client.Conn, slots *slot.Set) {
	c.Deferred(func() (n int) {
		for lo, hi := range slots.Ranges() {
			c.Array(1 + cstr.BoolInt(lo != hi))
			c.Int(int64(lo))
			if lo != hi {
				c.Int(int64(hi))
			}
			n++
		}
		return n
	})
}
