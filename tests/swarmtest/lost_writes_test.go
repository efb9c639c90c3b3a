//go:build slow

package swarmtest

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
)

// The server loses every increment. That is a violation exactly where Redis promises to keep them.
func TestWhenWritesMustSurvive(t *testing.T) {
	t.Parallel()
	var (
		file    = lone + "start appendonly yes\n"
		threads = "start io-threads 2\n"
		// A step does not wait for its reply. Of so many increments, some are acknowledged before the kill.
		kill = strings.Repeat(count, 20) + "sync\nmaster kill\nmaster restart\n"
	)
	p := poolWith(t, losesCount)
	for _, row := range []struct {
		name, trace string
		promised    bool
	}{
		{"failover", pair + count + "replica/op do CLUSTER FAILOVER\nsync\n", true},
		{"takeover", pair + count + "replica/op do CLUSTER FAILOVER TAKEOVER\nsync\n", false},
		{"kill", file + kill, true},
		{"kill without a file", lone + kill, false},
		{"kill with everysec", file + "start appendfsync everysec\n" + kill, false},
		{"kill with threads", file + threads + kill, false},
		{"kill with threads and always", file + threads + "start appendfsync always\n" + kill, true},
		{"threads without a kill", file + threads + count, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			res, err := p.Run(t.Context(), parse(t, row.trace), drive.Options{})
			v := res.Violations
			if lost := len(v) == 1 && v[0].Check == record.LostWrites; err != nil || lost != row.promised || !lost && v != nil {
				t.Error(v, res.Facts, err)
			}
		})
	}
}
