package ci

import (
	"strings"
	"testing"
)

func TestInJob(t *testing.T) {
	for setting, want := range map[string]bool{
		"CI=": false, "CI=false": false, "CI=False": false, "CI=0": false,
		"CI=true": true, "CI=1": true, "CI=woodpecker": true, "TF_BUILD=True": true, "JENKINS_URL=http://127.0.0.1/": true, "SLOTDIFF_PIPELINE=0": true,
	} {
		for _, name := range Variables() {
			t.Setenv(name, "")
		}
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, value)
		if got := InJob(); got != want {
			t.Errorf("%s: got %t", setting, got)
		}
	}
}
