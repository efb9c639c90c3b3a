package doctor

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestRecommendReference(t *testing.T) {
	for _, tc := range []struct {
		id               oracle.Identity
		lacks            feature.Set
		want, not, flags string
	}{
		{oracle.Identity{Product: "valkey", Version: "9.1.5", RedisVersion: "7.2.4"}, feature.AtomicMigration, "last-release\", or with the one that it came from: --oracle recorded:valkey-9.1.", "any", "--oracle recorded:valkey-9.1"},
		{oracle.Identity{Product: "redis", Version: "7.4.1"}, 0, "--oracle redis@7.4.1.", "any", "--oracle redis@7.4.1 --new"},
		{oracle.Identity{Product: "redis", Version: "7.0.0"}, feature.Bus, "recorded:any accepts the answers of any real server. To hold it to the version that it claims, use --oracle recorded:redis-7.0.", "fork", "--oracle recorded:any"},
		{oracle.Identity{Product: "kvrocks", Version: "2.10.1", RedisVersion: "4.0.0"}, feature.Bus, "recorded:any", "claims", "--oracle recorded:any"},
	} {
		got, flags := recommendReference(tc.id, tc.lacks)
		if !strings.Contains(got, tc.want) || strings.Contains(got, tc.not) || strings.Join(flags, " ") != tc.flags {
			t.Errorf("%s: %q, flags %q", tc.id.Short(), got, flags)
		}
	}
}
