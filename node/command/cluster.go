package command

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
)

func init() {
	register(map[string]handler{
		"cluster|addslots":              clusterAddSlots,
		"cluster|delslots":              clusterAddSlots,
		"cluster|addslotsrange":         clusterAddSlotsRange,
		"cluster|delslotsrange":         clusterAddSlotsRange,
		"cluster|bumpepoch":             func(e *Engine, c *Client) { e.do(c, cluster.BumpEpoch{}) },
		"cluster|count-failure-reports": func(e *Engine, c *Client) { e.do(c, cluster.CountFailureReports{Node: string(c.argv[2])}) },
		"cluster|failover":              clusterFailover,
		"cluster|flushslots":            func(e *Engine, c *Client) { e.do(c, cluster.FlushSlots{Keys: e.DB.Len()}) },
		"cluster|forget":                func(e *Engine, c *Client) { e.do(c, cluster.Forget{Node: string(c.argv[2])}) },
		"cluster|meet":                  clusterMeet,
		"cluster|replicate":             func(e *Engine, c *Client) { e.do(c, cluster.Replicate{Node: string(c.argv[2]), Keys: e.DB.Len()}) },
		"cluster|reset":                 clusterReset,
		"cluster|saveconfig":            saveConfig,
		"cluster|set-config-epoch":      clusterSetConfigEpoch,
		"cluster|setslot":               clusterSetSlot,
		"asking":                        modeCommand(func(_ *Engine, c *Client) { c.flags |= asking; c.ok() }),
		"readonly":                      modeCommand(func(_ *Engine, c *Client) { c.flags |= readOnly; c.ok() }),
		"readwrite":                     modeCommand(func(_ *Engine, c *Client) { c.flags &^= readOnly; c.ok() }),
	})
}

const badSlot = "ERR Invalid or out of range slot"

// slotArg parses a slot, cluster.BadSlot if it is none.
func slotArg(b []byte) int {
	n, ok := table.ParseInt(b)
	if !ok || n < 0 || n >= slot.Count {
		return cluster.BadSlot
	}
	return int(n)
}

// subcommandSyntax mirrors networking.c:addReplySubcommandSyntaxError.
func subcommandSyntax(c *Client) {
	sub := cString(c.argv[1])
	if len(sub) > 128 {
		sub = sub[:128]
	}
	c.err("ERR unknown subcommand or wrong number of arguments for '" + sub + "'. Try " + strings.ToUpper(string(c.argv[0])) + " HELP.")
}

func clusterMeet(e *Engine, c *Client) {
	if len(c.argv) > 5 {
		subcommandSyntax(c)
		return
	}
	port, ok := table.ParseInt(c.argv[3])
	if !ok {
		c.err("ERR Invalid base port specified: " + cString(c.argv[3]))
		return
	}
	cport := port + 10000
	if len(c.argv) == 5 {
		if cport, ok = table.ParseInt(c.argv[4]); !ok {
			c.err("ERR Invalid bus port specified: " + cString(c.argv[4]))
			return
		}
	}
	e.do(c, cluster.Meet{IP: string(c.argv[2]), Port: port, CPort: cport})
}

func clusterAddSlots(e *Engine, c *Client) {
	slots := make([]int, 0, len(c.argv)-2)
	var ranges []cluster.Range
	for _, a := range c.argv[2:] {
		s := slotArg(a)
		slots, ranges = append(slots, s), append(ranges, cluster.Range{Start: s, End: s})
	}
	if c.cmd.Name == "cluster|addslots" {
		e.reassign(c, cluster.AddSlots{Slots: slots}, ranges)
	} else {
		e.reassign(c, cluster.DelSlots{Slots: slots}, ranges)
	}
}

func clusterAddSlotsRange(e *Engine, c *Client) {
	if len(c.argv)%2 == 1 {
		c.arity()
		return
	}
	var ranges []cluster.Range
	for i := 2; i < len(c.argv); i += 2 {
		ranges = append(ranges, cluster.Range{Start: slotArg(c.argv[i]), End: slotArg(c.argv[i+1])})
	}
	if c.cmd.Name == "cluster|addslotsrange" {
		e.reassign(c, cluster.AddSlotsRange{Ranges: ranges}, ranges)
	} else {
		e.reassign(c, cluster.DelSlotsRange{Ranges: ranges}, ranges)
	}
}

func clusterSetSlot(e *Engine, c *Client) {
	r := cluster.SetSlot{Slot: slotArg(c.argv[2])}
	if refusal := e.slotIsMoving(r.Slot); refusal != "" {
		c.err(refusal)
		return
	}
	switch n := len(c.argv); {
	case table.IsOption(c.argv[3], "migrating") && n == 5:
		r.Action = cluster.SetSlotMigrating
	case table.IsOption(c.argv[3], "importing") && n == 5:
		r.Action = cluster.SetSlotImporting
	case table.IsOption(c.argv[3], "stable") && n == 4:
		r.Action = cluster.SetSlotStable
	case table.IsOption(c.argv[3], "node") && n == 5:
		r.Action = cluster.SetSlotNode
		if r.Slot >= 0 {
			r.Keys = e.DB.CountInSlot(uint16(r.Slot))
		}
	}
	if len(c.argv) == 5 {
		r.Node = string(c.argv[4])
	}
	e.do(c, r)
}

func clusterSetConfigEpoch(e *Engine, c *Client) {
	if n, ok := c.intArg(c.argv[2]); ok {
		e.do(c, cluster.SetConfigEpoch{Epoch: n})
	}
}

func clusterFailover(e *Engine, c *Client) {
	var r cluster.Failover
	switch {
	case len(c.argv) == 2:
	case len(c.argv) > 3:
		subcommandSyntax(c)
		return
	case table.IsOption(c.argv[2], "force"):
		r.Option = cluster.FailoverForce
	case table.IsOption(c.argv[2], "takeover"):
		r.Option = cluster.FailoverTakeover
	default:
		c.syntax()
		return
	}
	e.do(c, r)
}

func clusterReset(e *Engine, c *Client) {
	r := cluster.Reset{Keys: e.DB.Len()}
	switch {
	case len(c.argv) == 2:
	case len(c.argv) > 3:
		subcommandSyntax(c)
		return
	case table.IsOption(c.argv[2], "hard"):
		r.Hard = true
	case !table.IsOption(c.argv[2], "soft"):
		c.syntax()
		return
	}
	if !e.do(c, r).Err() {
		e.cancelMoves("CLUSTER RESET")
		e.moves.CancelTrims()
		e.performMoves()
	}
}

// normalize sorts and joins ranges and refuses those that overlap or run backwards.
func normalize(ranges *[]cluster.Range) string {
	rs := *ranges
	if len(rs) >= slot.Count {
		return "invalid number of slot ranges: " + itoa(len(rs))
	}
	slices.SortStableFunc(rs, func(a, b cluster.Range) int { return a.Start - b.Start })
	out := rs[:1]
	for _, r := range rs[1:] {
		if last := &out[len(out)-1]; r.Start == last.End+1 {
			last.End = r.End
		} else {
			out = append(out, r)
		}
	}
	*ranges = out
	var used slot.Set
	for _, r := range out {
		if r.Start > r.End {
			return "start slot number " + itoa(r.Start) + " is greater than end slot number " + itoa(r.End)
		}
		for s := r.Start; s <= r.End; s++ {
			if used.Has(uint16(s)) {
				return "Slot " + itoa(s) + " specified multiple times"
			}
			used.Add(uint16(s))
		}
	}
	return ""
}

// saveConfig answers when nodes.conf is on disk, and goes on where it cannot be.
func saveConfig(e *Engine, c *Client) {
	start := len(c.Out)
	e.do(c, cluster.SaveConfig{})
	if err := e.host.SaveNodes(); err != nil {
		c.Out = c.Out[:start]
		c.err("ERR error saving the cluster node config: " + err.Error())
	}
}

// modeCommand makes h do nothing inside a script, where the caller's modes apply to every call
// (script.c:scriptVerifyClusterState).
func modeCommand(h handler) handler {
	return func(e *Engine, c *Client) {
		if c.has(inScript) {
			c.ok()
			return
		}
		h(e, c)
	}
}
