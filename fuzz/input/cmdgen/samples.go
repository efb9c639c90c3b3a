package cmdgen

import "slices"

// The probe calls a command until each of its options has come up probeWords times, within these bounds.
const (
	probeWords    = 3
	probeMinCalls = 36
	probeMaxCalls = 4 * probeMinCalls
)

// Plain returns a call of a command without options, on keys that the node owns.
func (g *Generator) Plain(c *Command) [][]byte {
	g.f.optionalPercent = 0
	g.f.at(PlaceOwned)
	return g.f.command(c)
}

// Samples returns calls of a command on the keys of a group, with more and more of its options.
func (g *Generator) Samples(c *Command, home *Group) (out []Call) {
	words := tokensOf(c.args)
	seen := map[string]int{}
	rare := func(w string) bool { return seen[w] < probeWords }
	for try := 0; try < probeMinCalls || try < probeMaxCalls && slices.ContainsFunc(words, rare); try++ {
		g.f.optionalPercent = 3 * (try % probeMinCalls)
		g.f.main, g.f.mix = home, false
		sample := Call{Argv: slices.Clone(g.f.command(c))}
		out = append(out, sample)
		for _, w := range words {
			if hasOption(sample.Argv, w) {
				seen[w]++
			}
		}
	}
	return out
}

func tokensOf(args []arg) (out []string) {
	for i := range args {
		if len(args[i].token) > 0 {
			out = append(out, string(args[i].token))
		}
		out = append(out, tokensOf(args[i].kids)...)
	}
	return out
}
