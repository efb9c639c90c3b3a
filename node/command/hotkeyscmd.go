package command

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
)

func init() {
	register(map[string]handler{
		"hotkeys|start": hotkeysStart,
		"hotkeys|stop":  hotkeysStop,
		"hotkeys|get":   hotkeysGet,
		"hotkeys|reset": hotkeysReset,
	})
}

// hotkeysStart mirrors the START part of hotkeys.c:hotkeysCommand.
func hotkeysStart(e *Engine, c *Client) {
	if e.hot != nil && e.hot.active {
		c.err("ERR hotkey tracking session already in progress")
		return
	}
	h := &hotkeys{active: true, count: 10, ratio: 1, began: e.now, before: e.gauges.Usage()}
	if ok := e.hotOptions(c, h); !ok {
		return
	}
	if h.cpu != nil {
		h.cpu = newHeavy(h.count)
	}
	if h.net != nil {
		h.net = newHeavy(h.count)
	}
	e.hot = h
	c.ok()
}

func (e *Engine) hotOptions(c *Client, h *hotkeys) bool {
	if len(c.argv) < 4 || !table.IsOption(c.argv[2], "metrics") {
		c.err("ERR METRICS parameter is required")
		return false
	}
	metrics, ok := c.upTo(c.argv[3], 2, "METRICS count must be > 0 and <= 2")
	if !ok {
		return false
	}
	i := 4
	for ; i < len(c.argv) && i < 4+int(metrics); i++ {
		m := &h.cpu
		switch table.Option(c.argv[i]) {
		case "cpu":
		case "net":
			m = &h.net
		default:
			continue
		}
		if *m != nil {
			c.err("ERR METRICS " + map[bool]string{true: "CPU", false: "NET"}[m == &h.cpu] + " defined more than once!")
			return false
		}
		*m = &heavy{}
	}
	switch {
	case i != 4+int(metrics):
		c.err("ERR METRICS count does not match number of metric types provided")
		return false
	case h.cpu == nil && h.net == nil:
		c.err("ERR METRICS no valid metrics passed. Supported: CPU|NET")
		return false
	}
	for i < len(c.argv) {
		more := i+1 < len(c.argv)
		switch opt := table.Option(c.argv[i]); {
		case opt == "count" && more:
			n, ok := c.upTo(c.argv[i+1], 64, "COUNT must be between 1 and 64")
			if !ok {
				return false
			}
			h.count = int(n)
		case opt == "duration" && more:
			n, ok := c.upTo(c.argv[i+1], 1_000_000, "DURATION must be between 1 and 1000000")
			if !ok {
				return false
			}
			h.duration = n * 1000
		case opt == "sample" && more:
			if h.ratio, ok = c.upTo(c.argv[i+1], 1<<31-1, "SAMPLE ratio must be positive"); !ok {
				return false
			}
		case opt == "slots" && more:
			n, ok := e.hotSlots(c, h, i+1)
			if !ok {
				return false
			}
			i += n
		default:
			c.syntax()
			return false
		}
		i += 2
	}
	return true
}

// hotSlots reads the count at i and the slots behind it, and returns the count.
func (e *Engine) hotSlots(c *Client, h *hotkeys, i int) (int, bool) {
	if e.standalone {
		c.err("ERR SLOTS parameter cannot be used in non-cluster mode")
		return 0, false
	}
	if h.slots != nil {
		c.err("ERR SLOTS parameter already specified")
		return 0, false
	}
	count, ok := c.upTo(c.argv[i], slot.Count, "SLOTS count must be between 1 and 16384")
	if !ok {
		return 0, false
	}
	if i+int(count) >= len(c.argv) {
		c.err("ERR not enough slot numbers provided")
		return 0, false
	}
	own := e.Cluster.Owned()
	h.slots = &slot.Set{}
	for _, a := range c.argv[i+1 : i+1+int(count)] {
		n, ok := table.ParseInt(a)
		switch {
		case !ok || n < 0 || n >= slot.Count:
			c.err(badSlot)
			return 0, false
		case !own.Has(uint16(n)):
			c.err("ERR slot " + itoa(int(n)) + " not handled by this node")
			return 0, false
		case h.slots.Has(uint16(n)):
			c.err("ERR duplicate slot number")
			return 0, false
		}
		h.slots.Add(uint16(n))
	}
	return int(count), true
}

// upTo reads a number from 1 to high, or replies what is wrong.
func (c *Client) upTo(b []byte, high int64, wrong string) (int64, bool) {
	n, ok := table.ParseInt(b)
	if !ok || n < 1 || n > high {
		c.err("ERR " + wrong)
		return 0, false
	}
	return n, true
}

func hotkeysStop(e *Engine, c *Client) {
	if e.hot == nil || !e.hot.active {
		c.null()
		return
	}
	e.hot.active, e.hot.duration = false, e.now-e.hot.began
	c.ok()
}

func hotkeysReset(e *Engine, c *Client) {
	if e.hot != nil && e.hot.active {
		c.err("ERR hotkey tracking session in progress, stop tracking first")
		return
	}
	e.hot = nil
	c.ok()
}

// hotkeysGet mirrors the GET part of hotkeys.c:hotkeysCommand.
func hotkeysGet(e *Engine, c *Client) {
	h := e.hot
	if h == nil {
		c.null()
		return
	}
	type field struct {
		name  string
		value func()
	}
	var fields []field
	add := func(name string, value func()) { fields = append(fields, field{name, value}) }
	number := func(name string, n int64) { add(name, func() { c.int(n) }) }
	chosen, sampling := h.slots != nil, h.ratio > 1
	number("tracking-active", int64(b2i(h.active)))
	number("sample-ratio", h.ratio)
	add("selected-slots", func() { c.slotRanges(h.shownSlots(e)) })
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
	number("collection-start-time-unix-ms", h.began)
	duration := h.duration
	if h.active {
		duration = e.now - h.began
	}
	number("collection-duration-ms", duration)
	if h.cpu != nil {
		u := e.gauges.Usage()
		number("total-cpu-time-user-ms", (u.UserCPU-h.before.UserCPU)/1000)
		number("total-cpu-time-sys-ms", (u.SystemCPU-h.before.SystemCPU)/1000)
	}
	if h.net != nil {
		number("total-net-bytes", h.net.total)
	}
	if h.cpu != nil {
		add("by-cpu-time-us", func() { c.heavyKeys(h.cpu, h.count) })
	}
	if h.net != nil {
		add("by-net-bytes", func() { c.heavyKeys(h.net, h.count) })
	}
	c.array(1) // so that the answers of several nodes can be joined
	c.mapOf(len(fields))
	for _, f := range fields {
		c.text(f.name)
		f.value()
	}
}

func (h *hotkeys) shownSlots(e *Engine) *slot.Set {
	if h.slots != nil {
		return h.slots
	}
	own := e.Cluster.Owned()
	return &own
}

func (c *Client) heavyKeys(h *heavy, count int) {
	keys := h.top(count)
	c.array(2 * len(keys))
	for _, k := range keys {
		c.text(k)
		c.int(h.sums[k])
	}
}

// slotRanges replies with arrays of one slot or of two, the first and the last.
func (c *Client) slotRanges(slots *slot.Set) {
	n := 0
	for range slots.Ranges() {
		n++
	}
	c.array(n)
	for lo, hi := range slots.Ranges() {
		c.array(1 + b2i(lo != hi))
		c.int(int64(lo))
		if lo != hi {
			c.int(int64(hi))
		}
	}
}
