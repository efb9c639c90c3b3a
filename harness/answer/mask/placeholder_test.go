package mask

import (
	"slices"
	"strings"
	"testing"
)

func TestGeneralize(t *testing.T) {
	for _, tc := range []struct{ answers, want, rejects string }{
		{":99;:100;:98", ":<number>", ":-2"},
		{`"1766-0";"1767-0"`, `"<number>-0"`, `"1766-1"`},
		{"*2\n  \"x\"\n  :1;*2\n  \"y z\"\n  :1;*2\n  \"w\"\n  :1", "*2\n  \"<any>\"\n  :1", "*2\n  \"x\"\n  :2"},
		{"a.b=1 (c);a.b=f3 (c)", "a.b=<any> (c)", "axb=1 (c)"},
		{"*0;*1\n  :1", "*<any>", "~1\n  :1"},
		{"\"a\";$text\n| a\n| b", "$<any>", "=txt:\"a\""},
		{"=txt:\"a\";=txt text\n| a\n| b", "=<any>", "\"a\""},
		{"%0;%1\n  :1\n  :2", "%<any>", "-ERR no"},
		{"*-1;*1\n  :1", "<any>", ""},
	} {
		var answers [][]string
		for a := range strings.SplitSeq(tc.answers, ";") {
			answers = append(answers, strings.Split(a, "\n"))
		}
		block := Generalize(answers)
		if got := strings.Join(block, "\n"); got != tc.want {
			t.Errorf("%q: got %q, want %q", tc.answers, got, tc.want)
		}
		for _, a := range answers {
			if got, _ := Placeholders(block, a); !slices.Equal(got, block) {
				t.Errorf("%q does not match %q", block, a)
			}
		}
		if got, _ := Placeholders(block, strings.Split(tc.rejects, "\n")); tc.rejects != "" && slices.Equal(got, block) {
			t.Errorf("%q matches %q", block, tc.rejects)
		}
	}
}
