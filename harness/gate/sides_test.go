package gate

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// What flags that do not fit each other ask for is refused, and nothing is left open.
func TestOpenRefuses(t *testing.T) {
	for _, tc := range []struct {
		options Servers
		want    string
	}{
		{Servers{Oracle: "recorded", Target: DefaultTarget, Control: true}, "control: needs a live reference"},
		{Servers{Oracle: "recorded", Target: "addr:127.0.0.1:1", Pace: 5}, "--pace 5 needs --oracle recorded"},
		{Servers{Oracle: "recorded", Target: "recorded"}, "--target recorded: a recording cannot be tested"},
		{Servers{Oracle: "wherever", Target: DefaultTarget}, "--oracle: "},
		{Servers{Oracle: "recorded", Target: "wherever"}, "--target: "},
	} {
		if s, err := OpenSides(t.Context(), tc.options); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: %v, %v, want %q", tc.options, s, err, tc.want)
		}
	}
}

func TestHeadline(t *testing.T) {
	redis, other := faketest.New(nil), faketest.New(nil)
	other.Product = "valkey"
	recorded := oracle.Identity{Product: "redis", Version: "8.6", How: oracle.Recorded}
	for _, tc := range []struct {
		sides  Sides
		wanted string
		want   string
	}{
		{Sides{Oracle: redis, Target: other, Reference: redis.Identity()}, "auto", "oracle: redis 8.6.3 (process), target: valkey 8.6.3 (process)"},
		{Sides{Oracle: redis, Target: redis, Reference: redis.Identity()}, "auto", "two instances of redis 8.6.3 (process)"},
		{Sides{Target: other, Reference: recorded}, "recorded", "oracle: redis 8.6 (recorded), target: valkey 8.6.3 (process)"},
		{Sides{Target: other, Reference: recorded, Why: []string{"auto", "no docker"}}, "auto", "oracle: redis 8.6 (recorded), target: valkey 8.6.3 (process)\nthe recorded answers stand in, because no Redis can run here:\n  no docker"},
	} {
		if got := tc.sides.Headline(tc.wanted); got != tc.want {
			t.Errorf("got %q, want %q", got, tc.want)
		}
	}
}
