package safetext

import "testing"

func TestLines(t *testing.T) {
	for text, want := range map[string]string{
		"plain\ttext, [::1]:7000 é\n":         "plain\ttext, [::1]:7000 é\n",
		"a\r\n \u00a0::error::x\n::stop::\n":  "a\n \u00a0\\::error::x\n\\::stop::\n",
		"a\r::error::x":                       `a\x0d::error::x`,
		"x ###[error]y ##vso[a] ##teamcity[b": `x ###\[error]y ##vso\[a] ##teamcity\[b`,
		"\x1b[2J\a\xff\u009b\u202e":           `\x1b[2J\x07\xff\xc2\x9b\xe2\x80\xae`,
	} {
		if got := Lines(text); got != want || Lines(got) != want {
			t.Errorf("%q gives %q, then %q; want %q", text, got, Lines(got), want)
		}
	}
	if got, want := Line("a\n::b"), `a\x0a::b`; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestCut(t *testing.T) {
	for text, want := range map[string]string{"abcd": "abcd", "abcdef": "abcd… (2 more bytes)", "abcé!": "abc… (3 more bytes)"} {
		if got := Cut(text, 4); got != want {
			t.Errorf("%q gives %q, want %q", text, got, want)
		}
	}
}
