package matrix

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// unmasked is a server that folds and masks nothing.
type unmasked struct{ Server }

func (unmasked) Text(_ []string, reply resp.Value) []string {
	return strings.Split(strings.TrimSuffix(resp.Text(reply), "\n"), "\n")
}

func TestLiveTextHidesOnlyWhatItMust(t *testing.T) {
	big := func(last string) string { return "$102400\r\n" + strings.Repeat("x", bigSize-1) + last + "\r\n" }
	for _, tt := range []struct {
		name                 string
		traits               Traits
		reply, same, changed string
	}{
		{"measure", Measures, "+used:1.5K db0\r\n", "+used:20M db0\r\n", "+used:1.5K db1\r\n"},
		{"length", Measures, "*1\r\n:1\r\n", "*1\r\n:2\r\n", "*2\r\n:1\r\n:1\r\n"},
		{"label", Measures, "+x_version:9.1\r\n", "+x_version:unstable\r\n", "+y_version:9.1\r\n"},
		{"cell", 0, "+{b}12A3.1\r\n", "+{b}13A3.1\r\n", "+{b}12A3.2\r\n"},
		{"large", 0, big("a"), big("a"), big("b")},
		{"names", Unordered, "*2\r\n+a\r\n+b\r\n", "*2\r\n+b\r\n+a\r\n", "*2\r\n+a\r\n+c\r\n"},
		{
			"records", Unordered, "*4\r\n+a\r\n*2\r\n+x\r\n+y\r\n+b\r\n*0\r\n",
			"*4\r\n+b\r\n*0\r\n+a\r\n*2\r\n+x\r\n+y\r\n", "*4\r\n+b\r\n*2\r\n+x\r\n+y\r\n+a\r\n*0\r\n",
		},
	} {
		text := func(wire string) string {
			reply, _, err := resp.Parse([]byte(wire))
			if err != nil {
				t.Fatal(err)
			}
			return strings.Join(liveText(unmasked{}, fence, tt.traits, reply), "\n")
		}
		if want := text(tt.reply); text(tt.same) != want || text(tt.changed) == want {
			t.Errorf("%s: want only the last to differ: %q, %q, %q", tt.name, want, text(tt.same), text(tt.changed))
		}
	}
}

func TestTimesInTheStream(t *testing.T) {
	for word, want := range map[string]string{
		"1799999999500": "now+0s", "1800100000000": "now+100000s", "1900000000999": "now+100000000s",
		"1800100002000": "1800100002000", "4102444800000": "4102444800000", "1": "1",
	} {
		if got := relative(word, 1_800_000_000); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}

func TestEffectAloneIsBlamed(t *testing.T) {
	c := Cell{Row: &Row{Name: "GET", Traits: Live}, Column: &Column{}}
	const want = "$-1\tcounted: hits:1\treplicated: DEL k"
	for got, blamed := range map[string]string{
		"$-1\tcounted: hits:1\treplicated: UNLINK k": "PSYNC",
		"$-1\treplicated: DEL k":                     "INFO",
		":0\tcounted: hits:1\treplicated: UNLINK k":  "GET",
		"$-1\treplicated: DEL k\tcounted: hits:1":    "GET",
	} {
		if name, _, _ := c.Blame(want, got); name != blamed {
			t.Errorf("%q: got %s, want %s", got, name, blamed)
		}
	}
}
