package noise_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
)

func answers(text string) (out [][]string) {
	for a := range strings.FieldsSeq(text) {
		out = append(out, strings.Split(a, ","))
	}
	return out
}

func TestLearn(t *testing.T) {
	for _, tc := range []struct{ what, reference, hides, shows string }{
		{"nothing", "*2,a,b *2,a,b", "*2,a,b", "*2,b,a *2,a,c"},
		{"a number", "$,t:1,n:5 $,t:2,n:5", "$,t:77,n:5", "$,t:1,n:6 $,t:x,n:5 $,u:1,n:5 $,t:1 $,t:1,n:5,m:1 $,n:5,t:1"},
		{"one word of a line", "+id=1;db=0 +id=2;db=0", "+id=9;db=0", "+id=9;db=1 +id=9"},
		{"the order", "*3,a,b,c *3,c,a,b", "*3,b,c,a", "*3,a,b,d *3,a,b,b *3,a,b"},
		{"order and a number", "*3,a,b,t=1 *3,t=2,b,a", "*3,b,t=3,a", "*3,b,t=3,d *3,b,u=3,a"},
		{"a member", "*2,a,x *2,a,y", "*2,a,z", "*2,b,x"},
		{"a field that comes and goes", "$,a:1,t:1 $,a:1,o:1,t:2 $,a:1,o:2,t:3", "$,a:1,t:9 $,a:1,o:7,t:9", "$,a:2,t:1 $,a:1 $,a:1,t:1,new:1"},
		{"ever new members", "*,a,x *,a,y,z", "*,a *,a,p,q,r", "*,x,y *,b,x"},
		{"an error or a value", "+OK -LOADING", "+OK -LOADING", "-NOPERM :1"},
	} {
		reference := answers(tc.reference)
		hide := noise.Learn(reference)
		want := hide(reference[0])
		for _, a := range slices.Concat(reference, answers(tc.hides)) {
			if got := hide(a); !slices.Equal(got, want) {
				t.Errorf("%s: %q becomes %q, want %q", tc.what, a, got, want)
			}
		}
		for _, a := range answers(tc.shows) {
			if slices.Equal(hide(a), want) {
				t.Errorf("%s: %q is hidden by %q", tc.what, a, want)
			}
		}
	}
}

// What is shown of a change has no noise in it, so it is the same in every run.
func TestChangeIsShownAlone(t *testing.T) {
	hide := noise.Learn(answers("*2,id=1;db=0,t:1 *2,id=2;db=0,t:2"))
	if got, want := hide(answers("*3,new,id=9;db=1,t:7")[0]), answers("*3,new,id=<number>;db=1,t:<number>")[0]; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A reply has fields that vary, fields that come and go, and perhaps a random order. A change in any other field shows.
func TestNeighboringFieldShows(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		const steady, varying, optional = 0, 1, 2
		kinds, shuffled := make([]int, 3+random.IntN(20)), random.IntN(2) == 0
		for i := range kinds {
			kinds[i] = random.IntN(3)
		}
		planted := random.IntN(len(kinds))
		kinds[planted] = steady
		reply := func(change string) (lines []string) {
			for i, kind := range kinds {
				line := fmt.Sprintf("| %c_field:%d", 'a'+i, 7)
				switch {
				case i == planted && change != "":
					line = fmt.Sprintf(change, 'a'+i)
				case kind == varying:
					line = fmt.Sprintf("| %c_field:%d", 'a'+i, random.IntN(1e6))
				case kind == optional && random.IntN(2) == 0:
					continue
				}
				lines = append(lines, line)
			}
			if shuffled {
				random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
			}
			return append([]string{"$crlf"}, lines...)
		}
		var reference [][]string
		for range 30 {
			reference = append(reference, reply(""))
		}
		hide := noise.Learn(reference)
		if hide.Places(reference[0], reply("")) != nil {
			t.Errorf("seed %d: the reference differs from itself, %q", seed, hide(reference[0]))
		}
		for _, change := range []string{"| %c_field:8", "| %c_renamed:7"} {
			if a, b := hide.Places(reference[0], reply(change)), hide.Places(reference[0], reply(change)); a == nil || !slices.Equal(a, b) {
				t.Errorf("seed %d: %q is hidden by %q", seed, change, hide(reference[0]))
			}
		}
	}
}

func TestPlaces(t *testing.T) {
	reference := answers("$,t:1,a:0,b:0 $,t:2,a:0,b:0")
	for target, want := range map[string]string{
		"$,t:3,a:0,b:0": "", "$,t:3,a:1,b:0": "a:0", "$,t:4,a:2,b:1": "a:0 b:0", "$,t:3,b:0,a:0": "the order",
		"$,t:3,a:0,b:0,c:0": "more lines", "-ERR": "$ a:0 b:0 t:<number>",
	} {
		if got := noise.Learn(reference).Places(reference[0], answers(target)[0]); strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", target, got, want)
		}
	}
}
