package report

import "testing"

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
