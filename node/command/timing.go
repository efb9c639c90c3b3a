package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// calls is what is known of the calls of one command.
type calls struct {
	name                    string
	calls, rejected, failed int64
	micros                  int64
	latency                 *hdrhistogram.Histogram // in nanoseconds; nil: none was tracked
}

// Range and precision of a command's latencies (server.h:LATENCY_HISTOGRAM_MIN_VALUE and following).
const (
	leastLatency, mostLatency = 1, 1_000_000_000
	latencyDigits             = 2
)

// took counts the time of a call, for the command and for the slot of its keys. Mirrors the end of server.c:call.
func (e *Engine) took(c *Client, n *calls, micros int64) {
	event := "command"
	if c.cmd.Has(table.Fast) {
		event = "fast-command"
	}
	e.noteLatency(event, micros/1000)
	e.noteSlow(c, micros)
	n.micros += micros
	if e.nested == 0 { // else it is part of a transaction or script
		e.stats.micros += micros
	}
	if e.often().latencyTracking {
		if n.latency == nil {
			n.latency = hdrhistogram.New(leastLatency, mostLatency, latencyDigits)
		}
		_ = n.latency.RecordValue(min(max(micros*1000, leastLatency), mostLatency)) // it is in range
	}
	if c.timed != noSlot && e.slotStatsEnabled().cpu {
		if u := e.used(c.timed); u != nil {
			u.micros += micros
		}
	}
}

func infoCommands(e *Engine, add func(string, any)) {
	for _, s := range e.calledCommands() {
		if n := s.calls; n.calls+n.rejected+n.failed > 0 {
			each := 0.0
			if n.calls > 0 {
				each = float64(n.micros) / float64(n.calls)
			}
			add("cmdstat_"+s.name, fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
				n.calls, n.micros, each, n.rejected, n.failed))
		}
	}
}

// infoLatencies mirrors server.c:genRedisInfoStringLatencyStats.
func infoLatencies(e *Engine, add func(string, any)) {
	percentiles := splitWords(e.Config.Text("latency-tracking-info-percentiles"))
	for _, s := range e.calledCommands() {
		if s.calls.latency == nil {
			continue
		}
		var shown []string
		for _, p := range percentiles {
			at, err := strconv.ParseFloat(p, 64)
			if err != nil {
				continue // the directive takes numbers alone
			}
			shown = append(shown, fmt.Sprintf("p%s=%.3f", p, float64(s.calls.latency.ValueAtPercentile(at))/1000))
		}
		add("latency_percentiles_usec_"+s.name, strings.Join(shown, ","))
	}
}

type commandCalls struct {
	name  string
	calls *calls
}

// calledCommands are those that anybody has called, by name.
func (e *Engine) calledCommands() (out []commandCalls) {
	for _, n := range e.stats.perCommand {
		if n != nil {
			out = append(out, commandCalls{n.name, n})
		}
	}
	slices.SortFunc(out, func(a, b commandCalls) int { return strings.Compare(a.name, b.name) })
	return out
}

// count is what is known of the calls of a command.
func (e *Engine) count(cmd *table.Command) *calls {
	n := e.stats.perCommand[cmd.ID]
	if n == nil {
		n = &calls{name: cmd.Name}
		e.stats.perCommand[cmd.ID] = n
	}
	return n
}
