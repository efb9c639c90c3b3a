package command

import (
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func clusterMeet(e *Engine, c *client.Conn) {
	if len(c.Argv) > 5 {
		c.SubcommandSyntaxError()
		return
	}
	port, ok := resp.ParseInt(c.Argv[3])
	if !ok {
		c.Err("ERR Invalid base port specified: " + cstr.String(c.Argv[3]))
		return
	}
	cport := port + 10000
	if len(c.Argv) == 5 {
		if cport, ok = resp.ParseInt(c.Argv[4]); !ok {
			c.Err("ERR Invalid bus port specified: " + cstr.String(c.Argv[4]))
			return
		}
	}
	e.do(c, cluster.Meet{IP: string(c.Argv[2]), Port: port, CPort: cport})
}

func clusterAddSlots(e *Engine, c *client.Conn) {
	slots := make([]int, 0, len(c.Argv)-2)
	var ranges []cluster.Range
	for _, a := range c.Argv[2:] {
		s := client.ParseSlot(a)
		slots, ranges = append(slots, s), append(ranges, cluster.Range{Start: s, End: s})
	}
	if c.Cmd.Name == "cluster|addslots" {
		e.reassign(c, cluster.AddSlots{Slots: slots}, ranges)
	} else {
		e.reassign(c, cluster.DelSlots{Slots: slots}, ranges)
	}
}

func clusterAddSlotsRange(e *Engine, c *client.Conn) {
	if len(c.Argv)%2 == 1 {
		c.ArityError()
		return
	}
	var ranges []cluster.Range
	for i := 2; i < len(c.Argv); i += 2 {
		ranges = append(ranges, cluster.Range{Start: client.ParseSlot(c.Argv[i]), End: client.ParseSlot(c.Argv[i+1])})
	}
	if c.Cmd.Name == "cluster|addslotsrange" {
		e.reassign(c, cluster.AddSlotsRange{Ranges: ranges}, ranges)
	} else {
		e.reassign(c, cluster.DelSlotsRange{Ranges: ranges}, ranges)
	}
}

func clusterSetSlot(e *Engine, c *client.Conn) {
	r := cluster.SetSlot{Slot: client.ParseSlot(c.Argv[2])}
	if refusal := e.refusesSetSlot(r.Slot); refusal != "" {
		c.Err(refusal)
		return
	}
	switch n := len(c.Argv); {
	case table.IsOption(c.Argv[3], "migrating") && n == 5:
		r.Action = cluster.SetSlotMigrating
	case table.IsOption(c.Argv[3], "importing") && n == 5:
		r.Action = cluster.SetSlotImporting
	case table.IsOption(c.Argv[3], "stable") && n == 4:
		r.Action = cluster.SetSlotStable
	case table.IsOption(c.Argv[3], "node") && n == 5:
		r.Action = cluster.SetSlotNode
		if r.Slot >= 0 {
			r.Keys = e.DB.CountInSlot(uint16(r.Slot))
		}
	}
	if len(c.Argv) == 5 {
		r.Node = string(c.Argv[4])
	}
	e.do(c, r)
}

func clusterSetConfigEpoch(e *Engine, c *client.Conn) {
	if n, ok := c.IntArg(c.Argv[2]); ok {
		e.do(c, cluster.SetConfigEpoch{Epoch: n})
	}
}

func clusterFailover(e *Engine, c *client.Conn) {
	var r cluster.Failover
	switch {
	case len(c.Argv) == 2:
	case len(c.Argv) > 3:
		c.SubcommandSyntaxError()
		return
	case table.IsOption(c.Argv[2], "force"):
		r.Option = cluster.FailoverForce
	case table.IsOption(c.Argv[2], "takeover"):
		r.Option = cluster.FailoverTakeover
	default:
		c.SyntaxError()
		return
	}
	e.do(c, r)
}

func clusterReset(e *Engine, c *client.Conn) {
	r := cluster.Reset{Keys: e.DB.Len()}
	switch {
	case len(c.Argv) == 2:
	case len(c.Argv) > 3:
		c.SubcommandSyntaxError()
		return
	case table.IsOption(c.Argv[2], "hard"):
		r.Hard = true
	case !table.IsOption(c.Argv[2], "soft"):
		c.SyntaxError()
		return
	}
	if !e.do(c, r).Err() {
		e.cancelMigration("CLUSTER RESET")
		e.migration.CancelTrims()
		e.performMigration()
	}
}

// normalize sorts and joins ranges and refuses those that overlap or run backwards.
func normalize(ranges *[]cluster.Range) string {
	rs := *ranges
	if len(rs) >= slot.Count {
		return "invalid number of slot ranges: " + strconv.Itoa(len(rs))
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
			return "start slot number " + strconv.Itoa(r.Start) + " is greater than end slot number " + strconv.Itoa(r.End)
		}
		for s := r.Start; s <= r.End; s++ {
			if used.Has(uint16(s)) {
				return "Slot " + strconv.Itoa(s) + " specified multiple times"
			}
			used.Add(uint16(s))
		}
	}
	return ""
}

// saveConfig replies once nodes.conf is on disk. A failed save is an error reply, not fatal.
func saveConfig(e *Engine, c *client.Conn) {
	start := len(c.Out)
	e.do(c, cluster.SaveConfig{})
	if err := e.host.SaveNodes(); err != nil {
		c.Out = c.Out[:start]
		c.Err("ERR error saving the cluster node config: " + err.Error())
	}
}

// modeCommand makes h do nothing inside a script, where the caller's modes apply to every call (script.c:scriptVerifyClusterState).
func modeCommand(h handler) handler {
	return func(e *Engine, c *client.Conn) {
		if c.Has(client.InScript) {
			c.OK()
			return
		}
		h(e, c)
	}
}

// request asks the cluster core to act. The core runs on the monotonic clock.
func (e *Engine) request(req cluster.Request) cluster.Answer {
	if e.beforeRequest != nil {
		e.beforeRequest(e.clock.Mono.Ms())
	}
	a, err := e.Cluster.Do(e.clock.Mono.Ms(), req)
	if err != nil {
		panic(err) // the driver's clock went backward, which is our bug
	}
	return a
}

// BeforeRequest sets a function that is called, with the time in ms, before a command asks the cluster core to act.
func (e *Engine) BeforeRequest(f func(now int64)) { e.beforeRequest = f }

// do asks the cluster core to act and replies with its answer.
func (e *Engine) do(c *client.Conn, req cluster.Request) cluster.Answer {
	a := e.request(req)
	switch a.Kind {
	case cluster.AnswerOK:
		c.OK()
	case cluster.AnswerStatus:
		c.Status(a.Text)
	case cluster.AnswerInt:
		c.Int(a.Value)
	case cluster.AnswerError:
		c.Err(a.Text)
	}
	return a
}

// clusterConnections counts two links per peer, connected or not. Mirrors cluster_legacy.c:getClusterConnectionsCount.
func (e *Engine) clusterConnections() int { return 2 * (e.Cluster.Known() - 1) }
