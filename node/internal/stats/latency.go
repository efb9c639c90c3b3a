package stats

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// latencyEvent holds an event's spikes of at least latency-monitor-threshold. It keeps the longest one of each second.
type latencyEvent struct {
	name    string
	samples []latencySample // the oldest first
	most    int64
}

type latencySample struct{ at, ms int64 }

// latencySamples is how many samples are kept per event (latency.h:LATENCY_TS_LEN).
const latencySamples = 160

// noteLatency mirrors latency.c:latencyAddSample.
func (s *Stats) noteLatency(event string, ms int64) {
	if least := s.Settings.LatencyMonitorThreshold; least == 0 || ms < least {
		return
	}
	l := s.latencyEvent(event)
	if l == nil {
		l = &latencyEvent{name: event}
		s.latencies = append(s.latencies, l)
	}
	l.most = max(l.most, ms)
	at := s.Clock.Now.Seconds()
	if n := len(l.samples); n > 0 && l.samples[n-1].at == at {
		l.samples[n-1].ms = max(l.samples[n-1].ms, ms)
		return
	}
	l.samples = append(l.samples, latencySample{at, ms})
	l.samples = l.samples[max(0, len(l.samples)-latencySamples):]
}

func (s *Stats) latencyEvent(name string) *latencyEvent {
	for _, l := range s.latencies {
		if l.name == name {
			return l
		}
	}
	return nil
}

func latencyLatest(s *Stats, c *client.Conn) {
	c.Array(len(s.latencies))
	for _, l := range s.latencies {
		last := l.samples[len(l.samples)-1]
		c.Array(4)
		c.Text(l.name)
		c.Int(last.at)
		c.Int(last.ms)
		c.Int(l.most)
	}
}

func latencyHistory(s *Stats, c *client.Conn) {
	l := s.latencyEvent(string(c.Argv[2]))
	if l == nil {
		c.Array(0)
		return
	}
	c.Array(len(l.samples))
	for _, sample := range l.samples {
		c.Array(2)
		c.Int(sample.at)
		c.Int(sample.ms)
	}
}

func latencyReset(s *Stats, c *client.Conn) {
	before := len(s.latencies)
	s.latencies = slices.DeleteFunc(s.latencies, func(l *latencyEvent) bool {
		return len(c.Argv) == 2 || slices.ContainsFunc(c.Argv[2:], func(a []byte) bool { return string(a) == l.name })
	})
	c.Int(int64(before - len(s.latencies)))
}

func latencyHistogram(s *Stats, c *client.Conn) {
	shown := s.calledCommands()
	if len(c.Argv) > 2 {
		shown = nil
		for _, a := range c.Argv[2:] {
			cmd := table.LookupName(string(a))
			if cmd == nil {
				continue
			}
			for _, of := range append([]*table.Command{cmd}, cmd.SubCommands()...) {
				if n := s.perCommand[of.ID]; n != nil {
					shown = append(shown, n)
				}
			}
		}
	}
	shown = slices.DeleteFunc(shown, func(cmd *CommandStats) bool { return cmd.latency == nil })
	c.Map(len(shown))
	for _, cmd := range shown {
		c.Text(cmd.name)
		replyDistribution(c, cmd)
	}
}

// replyDistribution replies with cumulative call counts at 1, 2, 4... microseconds, omitting empty buckets. Mirrors
// latency.c:fillCommandCDF.
func replyDistribution(c *client.Conn, n *CommandStats) {
	c.Map(2)
	c.IntField("calls", n.latency.fine.TotalCount())
	c.Text("histogram_usec")
	c.DeferredAs(c.Map, func() (buckets int) {
		count := int64(0)
		for level, calls := range &n.latency.levels {
			if calls > 0 {
				count += calls
				c.Int(levelEnd(level) / 1000)
				c.Int(count)
				buckets++
			}
		}
		return buckets
	})
}
