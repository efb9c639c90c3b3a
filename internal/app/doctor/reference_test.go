package doctor

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestRecommendReference(t *testing.T) {
	for _, tc := range []struct {
		id        oracle.Identity
		lacks     feature.Set
		want, not string
	}{
		{oracle.Identity{Product: "valkey", Version: "9.1.5", RedisVersion: "7.2.4"}, feature.AtomicMigration, "last-release\", or with the one that it came from: --oracle recorded:valkey-9.1.", "any"},
		{oracle.Identity{Product: "redis", Version: "7.4.1"}, 0, "--oracle redis@7.4.1.", "any"},
		{oracle.Identity{Product: "redis", Version: "7.0.0"}, feature.Bus, "recorded:any accepts the answers of any real server. To hold it to the version that it claims, use --oracle recorded:redis-7.0.", "fork"},
		{oracle.Identity{Product: "kvrocks", Version: "2.10.1", RedisVersion: "4.0.0"}, feature.Bus, "recorded:any", "claims"},
	} {
		if got := recommendReference(tc.id, tc.lacks); !strings.Contains(got, tc.want) || strings.Contains(got, tc.not) {
			t.Errorf("%s: %q", tc.id.Short(), got)
		}
	}
}
