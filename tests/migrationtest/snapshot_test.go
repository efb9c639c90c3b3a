//go:build slow

package migrationtest

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

// BenchmarkSnapshot reports the longest wait of a client that writes during BGSAVE, as the median of the rounds. The data is a million
// small keys and one hash of -elements fields. The client writes to the former, or to the latter.
func BenchmarkSnapshot(b *testing.B) {
	const keys = 1_000_000
	servers := startOwners(b)
	for _, s := range servers {
		s.ask("DEBUG", "POPULATE", strconv.Itoa(keys))
		s.ask("EVAL", "for i = 1, tonumber(ARGV[1]) do redis.call('HSET', KEYS[1], 'key:' .. i, i) end", "1", "hash", strconv.Itoa(*elements))
	}
	waits := map[string][]time.Duration{}
	for b.Loop() {
		for _, write := range [][]string{{"SET"}, {"HSET", "hash"}} {
			for i, name := range []string{"redis", "slotnode"} {
				unit := name + "-" + write[0] + "-ms"
				waits[unit] = append(waits[unit], longestWaitOfSave(servers[i], write))
			}
		}
	}
	for unit, list := range waits {
		b.ReportMetric(median(list).Seconds()*1000, unit)
	}
}

func longestWaitOfSave(s *server, write []string) (longest time.Duration) {
	timed := func(words ...string) {
		began := time.Now()
		s.ask(words...)
		longest = max(longest, time.Since(began))
	}
	timed("BGSAVE")
	for n := 1; n%100 != 0 || strings.Contains(s.text("INFO", "persistence"), "rdb_bgsave_in_progress:1"); n++ {
		timed(append(write, "key:"+strconv.Itoa(n), "changed")...)
	}
	return longest
}
