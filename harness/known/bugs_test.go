package known

import (
	"strings"
	"testing"
	"time"
)

// An entry that skips known bugs has no pattern. It must not count as one for every case.
func TestSkippedBugsAreNoPattern(t *testing.T) {
	const line = "skip expires=2027-01-31 | bugs=all | not ours"
	d, err := Read("b.txt", []byte(line+"\nskip expires=2027-01-31 | bugs=valkey-9.1 | not ours\n"))
	if err != nil {
		t.Fatal(err)
	}
	if e := d.Entries[0]; e.Bugs != "all" || e.Case != "" || e.Cause != "" || e.String() != line {
		t.Errorf("%#v is written as %q", e, e)
	}
	expiry := d.Entries[0].Expires
	s := NewSet([]*Differences{d}, "valkey", "9.1.2", "strict", expiry.Add(-time.Hour))
	if why := s.Skip("redirect/without_a_bug"); why != "" {
		t.Errorf("a case without a bug is skipped: %s", why)
	}
	if why, _ := s.Accept("divergence GET: -MOVED, not bulk", "redirect/without_a_bug"); why != "" {
		t.Errorf("a difference is accepted: %s", why)
	}
	stale := NewSet([]*Differences{d}, "valkey", "9.1.2", "strict", expiry.Add(time.Hour)).Stale(d, true)
	if len(stale) != 2 || stale[0] != "b.txt:1: bugs=all: expired on 2027-01-31" {
		t.Errorf("stale: %q", stale)
	}
	for text, want := range map[string]string{
		"skip | bugs= | x":             "such as bugs=all",
		"skip | bugs=all, | x":         `"" is not all`,
		"skip case=a/* | bugs=all | x": "want a pattern of cases",
		line + "\n" + line:             `"bugs=all" is already on line 1`,
	} {
		if _, err := Read("b.txt", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}
