package mask

import (
	"slices"
	"strconv"
	"strings"
)

// allocatorMasks hide the sizes of memory in the replies that only the swarm compares. What varies from run to run needs no mask there, because it is
// learned from the reference. These sizes are the same in every run of one build, and differ for any other.
var allocatorMasks = []Mask{
	{
		Name: "memory-stats", Field: "each number of MEMORY STATS but the count of keys", Reason: ofMemory,
		Kinds: []string{"MEMORY STATS"},
		apply: eachTree(func(reply *block) { reply.each(hideSizes) }),
	},
	{
		Name: "memory-reports", Field: "the text of the allocator's statistics, and of the advice on memory", Reason: ofMemory,
		Kinds: []string{"MEMORY MALLOC-STATS", "MEMORY DOCTOR"},
		apply: func(lines []string) []string {
			if len(lines) > 1 && isStringHeader(lines[0]) {
				return lines[:1]
			}
			return lines
		},
	},
	{
		Name: "migration-cow-size", Field: "the memory that the child of a slot migration has copied", Reason: ofMemory,
		Kinds: []string{"CLUSTER GETSLOTMIGRATIONS"},
		apply: eachMember("cow_size", ":"+Number, isInteger),
	},
}

// ApplyAllocator hides the sizes of memory that [Apply] leaves in a kind of answer. lines itself is left as it was.
func ApplyAllocator(kind string, lines []string) []string {
	for _, m := range allocatorMasks {
		if slices.Contains(m.Kinds, kind) {
			lines = m.apply(slices.Clone(lines))
		}
	}
	return lines
}

// hideSizes hides the numeric values of a map, or of a flat array of pairs. Each keeps its type.
func hideSizes(pairs *block) {
	for i := 1; i < len(pairs.children); i += 2 {
		if pairs.children[i-1].head() == `"keys.count"` {
			continue
		}
		value := pairs.children[i]
		text := value.head()
		if _, err := strconv.ParseFloat(strings.Trim(text, `:,"`), 64); err == nil {
			value.replace(text[:1] + Number)
		}
	}
}
