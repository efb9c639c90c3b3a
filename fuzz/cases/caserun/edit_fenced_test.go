package caserun

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/tests/casetest"
)

// A complete packet gets a fence on its link if another actor's step follows.
func TestFenced(t *testing.T) {
	const head = casetest.PacketHeader + "\n"
	const begin = "node a\n----\n\npuppet p\n----\n\np dial a\n----\n\n"
	for _, tc := range []struct{ steps, want string }{
		{begin + "p send PING\n----\n\na CLUSTER RESET\n----\n", "node puppet dial send fence CLUSTER"},
		{
			begin + "p send PING link=out times=3\n----\n\na GET x\n----\n\np send PING\n----\n\np send PING\n----\n\na GET x\n----\n",
			"node puppet dial send fence:link=out GET send send fence GET",
		},
		{begin + "p send PING truncate=9\n----\n\na GET x\n----\n", ""},
		{begin + "p send PING append=00\n----\n\na GET x\n----\n", ""},
		{begin + "a GET x\n----\n\np send PING\n----\n", ""},
		{begin + "node b\n----\n\np send PING\n----\n\na GET x\n----\n", ""},
	} {
		c := casetest.Parse(t, "x.case", head+tc.steps)
		var got []string
		if f := Fenced(c); f != nil {
			for _, st := range f.Steps() {
				word := st.Words[0].String()
				if st.Actor == "node" || st.Actor == "puppet" {
					word = st.Actor
				}
				if last := st.Words[len(st.Words)-1].String(); word == "fence" && strings.HasPrefix(last, "link=") {
					word += ":" + last
				}
				got = append(got, word)
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: %q, want %q", tc.steps, strings.Join(got, " "), tc.want)
		}
	}
}
