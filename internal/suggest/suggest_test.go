package suggest_test

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/suggest"
)

func TestNearest(t *testing.T) {
	names := []string{"oracle", "parallel", "pace", "times", "target"}
	for got, want := range map[string][]string{
		"orcale": {"oracle"}, "ORACLE": {"oracle"}, "par": {"parallel"}, "tim": {"times"}, "apce": {"pace"}, "pcae": {"pace"}, "zzz": {}, "x": {},
	} {
		if near := suggest.Nearest(got, names, 2); !slices.Equal(near, want) {
			t.Errorf("%s: %q, want %q", got, near, want)
		}
	}
	if hint := suggest.DidYouMean("orcale", names); hint != `did you mean "oracle"?` {
		t.Error(hint)
	}
	if hint := suggest.DidYouMean("zzz", names); hint != "" {
		t.Error(hint)
	}
}
