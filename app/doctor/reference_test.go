package doctor

import (
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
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

func TestOnlyKnownReleasesAreRecommended(t *testing.T) {
	live := regexp.MustCompile(`\w+@\S*\w`)
	for server, want := range map[string]string{
		"redis 255.255.255":  "",
		"valkey 255.255.255": "",
		"redis 7.9.240":      "", // a release candidate
		"redis unstable":     "",
		"redis":              "",
		"redis 8.6.3":        "redis@8.6.3",
		"redis 8.6.240":      "redis@8.6.3",
		"redis 7.4":          "redis@7.4.10",
		"redis 7.4.1-fork.2": "redis@7.4.1",
	} {
		for _, lacks := range []feature.Set{0, feature.Bus} { // a fork, and an independent server
			advice, flags := recommendReference(oracle.ParseShort(server), lacks)
			if live.FindString(advice) != want || flags[1] != want && flags[1] != "recorded:any" {
				t.Errorf("%s: %q, flags %q, want the release %q", server, advice, flags, want)
			}
			if _, err := oracle.ParseSpec(flags[1]); err != nil {
				t.Errorf("%s: %v", server, err)
			}
		}
	}
}
