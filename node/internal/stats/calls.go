package stats

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// CommandStats are the totals of one command.
type CommandStats struct {
	name                    string
	Calls, Rejected, Failed int64
	Micros                  int64
	latency                 *latencies // nil until a call is tracked
}

// Applied counts a command of the master's stream.
func (s *Stats) Applied(cmd *table.Command, argv [][]byte, micros int64) {
	n := s.Of(cmd)
	n.Calls++
	n.Micros += micros
	s.Slots.countApplied(cmd, argv, micros)
	s.Commands++
	s.CommandMicros += micros
}

// RecordDuration charges a call's duration to the command and to its slot. Mirrors the end of server.c:call.
func (s *Stats) RecordDuration(c *client.Conn, n *CommandStats, micros int64) {
	event := "command"
	if c.Cmd.Has(table.Fast) {
		event = "fast-command"
	}
	s.noteLatency(event, micros/1000)
	s.noteSlow(c, micros)
	n.Micros += micros
	if s.Clients.Depth == 0 { // else it is part of a transaction or script
		s.CommandMicros += micros
	}
	if s.Settings.LatencyTracking {
		if n.latency == nil {
			n.latency = newLatencies()
		}
		n.latency.record(micros * 1000)
	}
	if c.CPUSlot != client.NoSlot && s.Settings.SlotStats.CPU {
		if u := s.Slots.Of(c.CPUSlot); u != nil {
			u.Micros += micros
		}
	}
}

// InfoCommands adds the fields of INFO commandstats.
func (s *Stats) InfoCommands(add func(string, any)) {
	for _, n := range s.calledCommands() {
		if n.Calls+n.Rejected+n.Failed > 0 {
			each := 0.0
			if n.Calls > 0 {
				each = float64(n.Micros) / float64(n.Calls)
			}
			add("cmdstat_"+n.name, fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
				n.Calls, n.Micros, each, n.Rejected, n.Failed))
		}
	}
}

// InfoLatencies mirrors server.c:genRedisInfoStringLatencyStats.
func (s *Stats) InfoLatencies(add func(string, any)) {
	for _, cmd := range s.calledCommands() {
		if cmd.latency == nil {
			continue
		}
		var shown []string
		for _, p := range s.Settings.LatencyPercentiles {
			shown = append(shown, fmt.Sprintf("p%s=%.3f", p.Text, float64(cmd.latency.fine.ValueAtPercentile(p.Value))/1000))
		}
		add("latency_percentiles_usec_"+cmd.name, strings.Join(shown, ","))
	}
}

// calledCommands returns the commands that have statistics, sorted by name.
func (s *Stats) calledCommands() []*CommandStats {
	out := slices.DeleteFunc(slices.Clone(s.perCommand), func(n *CommandStats) bool { return n == nil })
	slices.SortFunc(out, func(a, b *CommandStats) int { return strings.Compare(a.name, b.name) })
	return out
}

// Of returns a command's statistics, creating them on first use.
func (s *Stats) Of(cmd *table.Command) *CommandStats {
	n := s.perCommand[cmd.ID]
	if n == nil {
		n = &CommandStats{name: cmd.Name}
		s.perCommand[cmd.ID] = n
	}
	return n
}

// CountCall counts a completed command.
func (s *Stats) CountCall(c *client.Conn, failed bool) *CommandStats {
	n := s.Of(c.Cmd)
	n.Calls++
	n.Failed += int64(cstr.BoolInt(failed))
	if c.Has(client.InScript) && s.Clients.Current != nil {
		c = s.Clients.Current
	}
	c.Commands++
	s.Commands++
	return n
}

// CountError counts an error reply under its code, the first word. Mirrors server.c:incrementErrorCount.
func (s *Stats) CountError(reply []byte) {
	s.Errors++
	code := []byte("ERR") // the default if the first 32 bytes have no code
	if end := bytes.IndexByte(reply[:min(len(reply), 32)], ' '); end > 0 {
		code = reply[1:end]
	}
	switch by := s.byError; {
	case by[noErrorCodes] > 0:
	case by[string(code)] > 0 || len(by) < maxErrorCodes:
		by[string(code)]++
	default:
		s.Logf(cluster.LevelWarning, "Errorstats stopped adding new errors because the number of errors reached the limit, "+
			"may be misuse of lua error_reply, please check INFO ERRORSTATS, this can be re-enabled via CONFIG RESETSTAT.")
		s.Logf(cluster.LevelWarning, "Current errors code list: %s", strings.Join(slices.Sorted(maps.Keys(by)), ", "))
		s.byError = map[string]int64{noErrorCodes: 1}
	}
}

// INFO errorstats tracks at most maxErrorCodes codes. Beyond that, it shows only noErrorCodes until CONFIG RESETSTAT.
const (
	maxErrorCodes = 128
	noErrorCodes  = "ERRORSTATS_DISABLED"
)

// InfoErrors adds the fields of INFO errorstats.
func (s *Stats) InfoErrors(add func(string, any)) {
	for _, code := range slices.Sorted(maps.Keys(s.byError)) {
		add("errorstat_"+code, fmt.Sprintf("count=%d", s.byError[code]))
	}
}
