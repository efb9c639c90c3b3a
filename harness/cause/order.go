package cause

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	// unordered matches the commands whose replies list members in an order that Redis does not promise.
	unordered = lazyre.New(`^(H(GETALL|KEYS|VALS|RANDFIELD)|S(MEMBERS|INTER|UNION|DIFF|POP|RANDMEMBER)|ZRANDMEMBER|KEYS|[HSZ]?SCAN|` +
		`CONFIG GET|CLIENT LIST|PUBSUB (SHARD)?CHANNELS|CLUSTER GETKEYSINSLOT)$`)
	// listsPairs matches the requests whose members come with a value each.
	listsPairs = lazyre.New(`(?i)\b(HGETALL|[HZ]SCAN|CONFIG GET|WITH(VALUES|SCORES))\b`)
)

// isReordered reports whether two answers to a request differ only in such an order.
func isReordered(command, request string, want, got []string) bool {
	head := 1
	if strings.HasSuffix(command, "SCAN") {
		head = 3 // the cursor precedes the members
	}
	if !unordered.MatchString(command) || len(want) <= head || len(want) != len(got) || !slices.Equal(want[:head], got[:head]) {
		return false
	}
	size := 1
	if listsPairs.MatchString(command+" "+request) && !strings.Contains(strings.ToUpper(request), "NOVALUES") && !isArray(want[head:]) {
		size = 2
	}
	sorted := func(lines []string) (members []string) {
		for member := range slices.Chunk(items(lines[head:]), size) {
			members = append(members, strings.Join(slices.Concat(member...), "\n"))
		}
		slices.Sort(members)
		return members
	}
	return slices.Equal(sorted(want), sorted(got))
}
