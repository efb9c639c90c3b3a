package evidence

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// The title of a fault says once what kind it is.
func TestFaultTitle(t *testing.T) {
	for subject, want := range map[string]string{
		"signal 11 in getNodeByQuery": "crash signal 11 in getNodeByQuery",
		"crash in getNodeByQuery":     "crash in getNodeByQuery",
	} {
		key := causekey.Key{Kind: causekey.TargetCrash, Subject: subject}
		if got := faultTitle(verdict.Cause{Key: key.String()}); got != want {
			t.Errorf("%s: title %q, want %q", key, got, want)
		}
	}
}
