package stats

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/client"
)

// memoryDoctor makes the checks of object.c:getMemoryDoctorReport that apply to Go's allocator.
func memoryDoctor(s *Stats, c *client.Conn) {
	const little = 5 << 20
	if !s.holds(little) {
		c.Verbatim([]byte("Hi Sam, this instance is empty or is using very little memory, my issues detector can't be used in these conditions. " +
			"Please, leave for your mission on Earth and fill it with some data. The new Sam and I will be back to our programming " +
			"as soon as I finished rebooting.\n"))
		return
	}
	issues := memoryIssues(s.memoryFacts(), int64(s.Clients.Count(func(c *client.Conn) bool { return !c.IsReplica() })))
	if len(issues) == 0 {
		c.Verbatim([]byte("Hi Sam, I can't find any memory issue in your instance. I can only account for what occurs on this base.\n"))
		return
	}
	c.Verbatim([]byte("Sam, I detected a few issues in this Redis instance memory implants:\n\n * " + strings.Join(issues, "\n\n * ") + "\n"))
}

// memoryIssues applies Redis's thresholds to the numbers of INFO memory.
func memoryIssues(m memoryFacts, clients int64) (issues []string) {
	note := func(found bool, format string, args ...any) {
		if found {
			issues = append(issues, fmt.Sprintf(format, args...))
		}
	}
	used, peak, resident := m.Total, m.peak, m.resident
	note(2*peak > 3*used, "Peak memory: %s are in use, but the peak was %s. MEMORY PURGE returns free memory to the system.",
		Human(used), Human(peak))
	note(5*resident > 7*used && resident-used > 10<<20, "High total RSS: The process holds %s for %s in use. Go keeps room for garbage; "+
		"a lower GOGC reduces it.", Human(resident), Human(used))
	note(m.replicas > 10<<20, "Big replica buffers: %s wait to be sent to replicas. INFO replication shows which one lags.",
		Human(m.replicas))
	note(m.clients > max(clients, 1)*200<<10, "Big client buffers: %d clients hold %s. CLIENT LIST shows which ones.",
		clients, Human(m.clients))
	note(m.Scripts > 1000, "Many scripts: %d scripts are cached. Pass values in KEYS and ARGV instead of generating scripts.",
		m.Scripts)
	return issues
}

// holds reports whether keys and clients use at least bytes. The heap is no guide at a few MB, because it includes garbage and other nodes.
func (s *Stats) holds(bytes int64) bool {
	for _, c := range s.Clients.All {
		bytes -= s.Clients.Buffers(c).Total
	}
	slots := s.DB.Populated()
	for i := slots.Next(0); i >= 0 && bytes > 0; i = slots.Next(i + 1) {
		bytes -= s.DB.BytesInSlot(uint16(i))
	}
	return bytes <= 0
}
