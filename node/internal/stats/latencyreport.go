package stats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// latencyGraph draws an event's samples as columns, oldest first, each labeled with its age. Mirrors latency.c:latencyCommandGenSparkeline.
func latencyGraph(s *Stats, c *client.Conn) {
	name := string(c.Argv[2])
	l := s.latencyEvent(name)
	if l == nil {
		c.Err("ERR No samples available for event '" + cstr.String(c.Argv[2]) + "'")
		return
	}
	c.Verbatim([]byte(l.graph(s.Clock.Now.Seconds())))
}

const (
	graphWidth  = 80
	graphHeight = 4
)

func (l *latencyEvent) graph(now int64) string {
	shown := l.samples[max(len(l.samples)-graphWidth, 0):]
	least, most := shown[0].ms, shown[0].ms
	for _, s := range shown {
		least, most = min(least, s.ms), max(most, s.ms)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s - high %d ms, low %d ms (all time high %d ms)\n%s\n", l.name, most, least, l.most, strings.Repeat("-", graphWidth))
	row := func(at func(s latencySample) byte) {
		line := make([]byte, len(shown))
		for i, s := range shown {
			line[i] = at(s)
		}
		b.WriteString(strings.TrimRight(string(line), " ") + "\n")
	}
	for y := graphHeight - 1; y >= 0; y-- {
		row(func(s latencySample) byte {
			height := graphHeight * 3 * (s.ms - least) / max(most-least, 1)
			switch in := height - int64(3*y); {
			case in >= 3 || in > 0 && y == graphHeight-1:
				return '#'
			case in > 0:
				return "._o"[in]
			case y == 0:
				return '_'
			}
			return ' '
		})
	}
	b.WriteByte('\n')
	labels, longest := make([]string, len(shown)), 0
	for i, s := range shown {
		labels[i] = ago(now - s.at)
		longest = max(longest, len(labels[i]))
	}
	for y := range longest {
		i := -1
		row(func(latencySample) byte {
			if i++; y < len(labels[i]) {
				return labels[i][y]
			}
			return ' '
		})
	}
	return b.String()
}

// ago writes seconds in the largest unit.
func ago(seconds int64) string {
	switch {
	case seconds < 60:
		return fmt.Sprintf("%ds", seconds)
	case seconds < 3600:
		return fmt.Sprintf("%dm", seconds/60)
	case seconds < 24*3600:
		return fmt.Sprintf("%dh", seconds/3600)
	}
	return fmt.Sprintf("%dd", seconds/(24*3600))
}

// latencyReport returns the text of LATENCY DOCTOR.
func (s *Stats) latencyReport() string {
	threshold := s.Settings.LatencyMonitorThreshold
	if threshold == 0 && len(s.latencies) == 0 {
		return "Latency is not monitored. Enable it with CONFIG SET latency-monitor-threshold MILLISECONDS.\n"
	}
	if len(s.latencies) == 0 {
		return fmt.Sprintf("Nothing took %d ms or longer so far.\n", threshold)
	}
	var b strings.Builder
	b.WriteString("What took long:\n\n")
	for i, l := range s.latencies {
		sum, off := int64(0), int64(0)
		n := int64(len(l.samples))
		for _, sample := range l.samples {
			sum += sample.ms
		}
		for _, sample := range l.samples {
			off += max(sample.ms-sum/n, sum/n-sample.ms)
		}
		period := max(s.Clock.Now.Seconds()-l.samples[0].at, 1)
		fmt.Fprintf(&b, "%d. %s: %d spikes, %d ms on average, mean deviation %d ms, one in %.2f s, the worst ever %d ms\n",
			i+1, l.name, n, sum/n, off/n, float64(period)/float64(n), l.most)
	}
	if slices.ContainsFunc(s.latencies, func(l *latencyEvent) bool { return l.name == "command" }) {
		if slow := s.Settings.SlowlogLogSlowerThan; slow < 0 || slow/1000 > threshold {
			fmt.Fprintf(&b, "\nCONFIG SET slowlog-log-slower-than %d lets the slow log show the commands behind it.\n", threshold*1000)
		} else {
			b.WriteString("\nSLOWLOG GET shows the commands behind it.\n")
		}
	}
	return b.String()
}
