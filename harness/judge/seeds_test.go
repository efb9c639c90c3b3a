package judge

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
)

// likenesses reads "=" as runs that agree, "s" as the same symptom and "o" as another.
func likenesses(text string) (all []noise.Likeness) {
	for _, c := range text {
		all = append(all, map[rune]noise.Likeness{'=': noise.NoSymptom, 's': noise.SameSymptom, 'o': noise.OtherSymptom}[c])
	}
	return all
}

func TestLawOfTheSeeds(t *testing.T) {
	for name, row := range map[string]struct {
		reference, builds string
		want              Ruling
	}{
		"a wrong value":                       {"=======", "sssssss", Confirmed},
		"a lost expiry time":                  {"ooooooo", "sssssss", Confirmed},
		"garbage":                             {"=======", "sosoooo", Confirmed},
		"a random member":                     {"==o===s", "sssssss", Noise},
		"a rare value of a varying reference": {"oo=oooo", "sssosss", Noise},
		"a race where the reference varies":   {"ooooooo", "ss=s=ss", Noise},
		"a race":                              {"=======", "sss=sss", Unconfirmed},
		"a race that comes once more":         {"=======", "======o", Unconfirmed},
		"a race that does not":                {"=======", "=======", Rare},
	} {
		if got := (Seeded{likenesses(row.reference), likenesses(row.builds)}).Rule(); got != row.want {
			t.Errorf("%s: %s, want %s", name, got, row.want)
		}
	}
}

func TestNoiseLeansOnlyIfEverySeedShowsTheSymptom(t *testing.T) {
	for builds, want := range map[string]bool{"sss": true, "s=s": false, "sso": false} {
		if s := (Seeded{likenesses("sss"), likenesses(builds)}); s.Leans() != want || s.Rule() != Noise {
			t.Errorf("%s: %s, leans: %t", builds, s.Rule(), s.Leans())
		}
	}
}

// Triage stops its reruns early, and relies on this.
func TestFurtherSeedsOnlyWeakenAChange(t *testing.T) {
	var extend func(s Seeded)
	extend = func(s Seeded) {
		for l := noise.NoSymptom; l <= noise.OtherSymptom && len(s.Builds) < 4; l++ {
			next := s
			if len(s.Reference) == len(s.Builds) {
				next.Reference = append(next.Reference, l)
			} else {
				next.Builds = append(next.Builds, l)
			}
			if before, after := s.Rule(), next.Rule(); before == Noise && after != Noise || before != Confirmed && after == Confirmed {
				t.Fatalf("%v is %s, and %v is %s", s, before, next, after)
			}
			extend(next)
		}
	}
	extend(Seeded{})
}
