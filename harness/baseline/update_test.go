package baseline_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// What a person wrote stays: comments, order, reasons, line ends and the link that the file is.
func TestUpdate(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "real.txt"), filepath.Join(dir, "baseline.txt")
	if err := baseline.Update(file, "# head\n\n", []baseline.Difference{{Cause: "divergence A: nil", Reason: "A"}}, time.Time{}); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("real.txt", link); err != nil {
		t.Fatal(err)
	}
	now := day("2027-06-01")
	add := func(entries ...baseline.Difference) {
		t.Helper()
		if err := baseline.Update(link, "", entries, now); err != nil {
			t.Fatal(err)
		}
	}
	want := func(text string) {
		t.Helper()
		got, err := os.ReadFile(file)
		if err != nil || string(got) != text {
			t.Errorf("%v:\n%q, want\n%q", err, got, text)
		}
		if left, _ := filepath.Glob(filepath.Join(dir, ".*")); left != nil {
			t.Errorf("left behind: %v", left)
		}
	}
	want("# head\n\nnew | divergence A: nil | A\n")

	edited := "\ufeff# mine\r\nok expires=2027-01-31 | divergence B: nil | because\r\n\r\nok | divergence A: nil | of old"
	setuptest.Write(t, file, edited)
	if err := os.Chmod(file, 0o600); err != nil {
		t.Fatal(err)
	}
	add(baseline.Difference{Cause: "divergence B: nil", Reason: "a hit"}, baseline.Difference{Cause: "divergence C: nil", Reason: "C"})
	want("\ufeff# mine\r\nnew | divergence B: nil | because\r\n\r\nok | divergence A: nil | of old\r\nnew | divergence C: nil | C\r\n")
	if st, err := os.Stat(file); err != nil || st.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", st.Mode(), err)
	}
	if st, err := os.Lstat(link); err != nil || st.Mode()&os.ModeSymlink == 0 {
		t.Errorf("the link is gone: %v", err)
	}

	// A list that cannot be read is not written over.
	setuptest.Write(t, file, "nonsense\n")
	if err := baseline.Update(link, "", []baseline.Difference{{Cause: "x"}}, now); err == nil || !strings.Contains(err.Error(), ":1: want STATUS") {
		t.Errorf("error %v", err)
	}
	want("nonsense\n")
}

func TestSet(t *testing.T) {
	text := `ok | divergence GET: nil | reviewed
new | divergence SET: nil | of a hit
end | divergence DEL: nil | the end
ok expires=2027-01-31 | divergence OLD: nil | for a while
ok for=redis expires=2020-01-31 | divergence OTHER: nil | not of this server
ok | target-crash signal N | it always does
ok | divergence GONE: nil | mended since
skip | startup/* | it crashes
ok case=fuzz | divergence FUZZ: nil | found by a fuzzer
omit | flags=0x1000 | x
omit | ext=shardid | x
`
	d := read(t, text)
	s := baseline.NewSet([]*baseline.Differences{d}, "valkey", "9.1.2", "strict", day("2027-06-01"))
	for cause, want := range map[string]string{
		"divergence GET: nil": "reviewed (mine.txt:1)", "divergence SET: nil": "of a hit (not reviewed) (mine.txt:2)", "divergence DEL: nil": "the end (mine.txt:3)",
		"divergence OLD: nil": "", "divergence OTHER: nil": "", "target-crash signal N": "", "divergence NEW: nil": "", "divergence FUZZ: nil": "",
	} {
		reason, ends := s.AcceptHit(baseline.Hit{Cause: cause, Case: "x/y"})
		if reason != want || ends != (cause == "divergence DEL: nil") {
			t.Errorf("%s: %q, %v", cause, reason, ends)
		}
	}
	if got := s.Skip("startup/x"); got != "it crashes (mine.txt:8)" || s.Skip("redirect/x") != "" {
		t.Errorf("skip: %q", got)
	}
	if o := s.Omit().String(); o != "flags=0x1000 ext=shardid" {
		t.Errorf("omit: %s", o)
	}
	if n := d.Unreviewed(); n != 1 {
		t.Errorf("%d are not reviewed", n)
	}
	always := "mine.txt:4: divergence OLD: nil: expired on 2027-01-31\nmine.txt:6: target-crash signal N: a crash or a hang of the server under test cannot be accepted"
	if got := strings.Join(s.Stale(d, false), "\n"); got != always {
		t.Errorf("stale in a part of a run:\n%s", got)
	}
	if got := strings.Join(s.Stale(d, true),
		"\n"); got != always+"\nmine.txt:7: divergence GONE: nil: unused in this run" {
		t.Errorf("stale in a full run:\n%s", got)
	}
}
