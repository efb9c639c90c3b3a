//go:build slow

package migrationtest

import (
	"strings"
	"testing"
)

// writeRate is the rate at which clients write during a test, in commands per second.
const writeRate = 5000

// BenchmarkMigration repeats TestSmallKeys. It reports the duration of a migration from Redis to Redis, and the migrations in which
// slotnode takes part as ratios to it.
//
//	go test -tags slow ./tests/migrationtest -run '^$' -bench Migration -benchtime 5x -args -keys 200000
func BenchmarkMigration(b *testing.B) {
	took := moveSmallKeys(b, b.N)
	base := medians(took["redis to redis"]).wall.Seconds()
	for way, list := range took {
		if way == "redis to redis" {
			b.ReportMetric(base, "redis-s")
		} else {
			b.ReportMetric(medians(list).wall.Seconds()/base, strings.ReplaceAll(way, " ", "-"))
		}
	}
}
