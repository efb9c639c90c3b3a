package report

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestFlagsOfValkeyAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"flags=replica,0x2800 state=ok": "flags=replica,0x2800 (in Valkey: light_publish,primary_failed) state=ok",
		"flags=replica,0x8000":          "flags=replica,0x8000",
	} {
		if got := readable(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDifferentAnswersNeverReadTheSame(t *testing.T) {
	long := strings.Repeat("x", 3*longLine)
	answers := []string{
		"$-1", "*-1", "_", "*2", "*02", "%2", "", " ", "closed", "PING flags=a", "PING flags=b", "a=1 b=2", "a=1  b=2", "a\nb", "a\nc", "\xff", "\xfe",
		long, long + "a", long + "b", "a" + long, long[:longLine], "aaaa" + strings.Repeat("0", 36), "aaaa" + strings.Repeat("1", 28) + "00000000",
	}
	for _, want := range answers {
		for _, got := range answers { // equal ones stand for two that were cut
			if w, g := contrast(want, got); w == g {
				t.Errorf("%q and %q both read %s", want, got, w)
			}
		}
	}
}

func TestPartIsNotCalledTheAnswer(t *testing.T) {
	for before, want := range map[string]string{"": "The answer to `X`: now an array of 0", "*1\n  ": "In the answer to `X`: now an array of 0"} {
		d := verdict.Cause{Subject: "X", Want: "%0", Got: "*0", Cell: verdict.Cell{Call: "X", Want: before + "%0", Got: before + "*0"}}
		if got := sentence(evidence.Hit{Cause: d, In: new(evidence.CaseEntry)}, true); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
