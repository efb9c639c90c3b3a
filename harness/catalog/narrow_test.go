package catalog

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Reading only some files changes neither the selection nor an error's suggestions.
func TestNarrowingSelectsTheSame(t *testing.T) {
	all, err := scenario.LoadAll(FS())
	if err != nil {
		t.Fatal(err)
	}
	text := func(list []*scenario.Case, err error) string {
		var names []string
		for _, c := range list {
			names = append(names, c.Name())
		}
		return fmt.Sprint(names, err)
	}
	for _, patterns := range [][]string{
		{"redirect/moved_after_claim.case"},
		{"redirect/moved*", "cluster/"},
		{"redirect/moved_a* cluster/my?d"},
		{"mixed/other_make*"},
		{"redirect/moved_a*", "cases/redirect/*"},
		{"redirect/moved_a*", "./redirect"},
		{"cluster/myid", "E003"},
		{"cluster/myid", "*/moved*"},
		{"redirect/moved_afer_claim"},
		{"redirct/moved_after_claim"},
		{" "},
	} {
		got, want := text(match(patterns, scenario.MixesListed, nil)), text(scenario.Select(scenario.MixesListed.Of(all), patterns))
		if got != want {
			t.Errorf("%q selects %s, want %s", patterns, got, want)
		}
	}
	if some, err := scenario.LoadAll(narrowed(FS(), []string{"cluster/myid"})); err != nil || len(some) == 0 || len(some) > 5 {
		t.Errorf("%d files are read for one case: %v", len(some), err)
	}
}

func TestNamesAreThoseWithThePrefix(t *testing.T) {
	all, err := scenario.Load(FS())
	if err != nil {
		t.Fatal(err)
	}
	for _, prefix := range []string{"", "re", "redirect/moved_a", "mixed/slots_and_shards@", "mixed/slots_and_shards@oracle=a"} {
		var want []string
		for _, c := range scenario.MixesListed.Of(all) {
			if strings.HasPrefix(c.Name(), prefix) {
				want = append(want, c.Name())
			}
		}
		if got := Names(prefix); want == nil || !slices.Equal(got, want) {
			t.Errorf("%q begins %q, want %q", prefix, got, want)
		}
	}
}
