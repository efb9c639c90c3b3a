package crash

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestLeakIsNamedAboveTheAllocator(t *testing.T) {
	for stacks, want := range map[string][]string{
		"Direct ztrymalloc_usable_internal valkey_malloc reset call":            {"reset"},
		"Direct zmalloc _sdsnewlen sdsnew forget, Direct zcalloc allocateLink":  {"allocateLink", "forget"},
		"Direct zmalloc link dial, Direct zmalloc link accept, Indirect buffer": {"link"},
		"Indirect zmalloc listCreate cycle":                                     {"cycle"},
		"Direct zmalloc sdsnew":                                                 {"sdsnew"},
	} {
		log := "bye\n==1==ERROR: LeakSanitizer: detected memory leaks\n"
		for stack := range strings.SplitSeq(stacks, ",") {
			words := strings.Fields(stack)
			log += "\n" + words[0] + " leak of 40 byte(s) in 1 object(s) allocated from:\n"
			for i, name := range words[1:] {
				log += fmt.Sprintf("    #%d 0x55e582be38c8 in %s /src/a.c:1\n", i, name)
			}
		}
		var got []string
		for _, r := range Leaks(log) {
			got = append(got, strings.TrimPrefix(r.Key(), "memory leak in "))
		}
		if !slices.Equal(got, want) || Final(log).Frames[0] != want[0] || BeforeLeaks(log) != "bye" {
			t.Errorf("%s: got %q, want %q", stacks, got, want)
		}
	}
}
