package reporting

import (
	"strings"
	"testing"
)

func TestStatusHasItsDetailsOnlyWithVerbose(t *testing.T) {
	for verbose, want := range map[bool]string{
		false: "pulling\ncannot pull (-v says why)\n",
		true:  "pulling\ncannot pull\n  no such host\n",
	} {
		var got strings.Builder
		say := Options{Verbose: verbose, Stderr: &got}.Status()
		say("pulling")
		say("cannot pull\n  no such host")
		if got.String() != want {
			t.Errorf("verbose is %t: got %q, want %q", verbose, got.String(), want)
		}
	}
}
