package cmdgen

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
)

// filler generates the arguments of commands. Each command overwrites the slice of the previous one.
type filler struct {
	r    *rand.Rand
	topo *Topology
	vals *values

	target          *Support
	argv            [][]byte
	main            *Group // the slot of the command's keys
	mix             bool   // some keys may be in other slots
	fam             Family
	announced       int      // the count that the last numkeys argument gave, or -1
	without         []string // the options that are forbidden for the current command
	blocks          bool     // the command may block
	noBlock         bool     // the option BLOCK is left out
	time            bool     // some argument is a time, which a mutation could bring close to the present
	optionalPercent int      // the probability of each optional argument

	// home is the one slot of a focused stream, and focus the family of its keys. home is nil for another stream.
	home  *Group
	focus Family
}

// placeWeights is the percentage of commands whose keys are in each place.
var placeWeights = [places]int{PlaceOwned: 55, PlaceForeign: 8, placeMigrating: 13, placeImporting: 10, placeUncovered: 4, placeFree: 10}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// chooseSlot chooses the slot of the next command's keys.
func (f *filler) chooseSlot() {
	n := f.r.IntN(100)
	p := PlaceOwned
	for n >= placeWeights[p] {
		n -= placeWeights[p]
		p++
	}
	f.at(p)
	f.mix = f.r.IntN(8) == 0 && f.home == nil
}

func (f *filler) at(p Place) {
	groups := f.topo.Groups[p]
	f.main = cmp.Or(f.home, &groups[f.r.IntN(len(groups))])
	f.mix = false
}

// key returns a key of the chosen slot, usually of the command's own family.
func (f *filler) key() []byte {
	g := f.main
	if f.mix && f.r.IntN(3) == 0 {
		groups := f.topo.Groups[f.r.IntN(int(places))]
		g = &groups[f.r.IntN(len(groups))]
	}
	fam := f.fam
	if f.home != nil && fam == FamAny {
		fam = f.focus
	}
	if n := f.r.IntN(16); n == 0 {
		fam = FamAny
	} else if n == 1 || fam == FamAny {
		fam = Family(f.r.IntN(int(families) + 1))
	}
	return pick(f.r, g.Keys[fam])
}

// command returns a complete call of c.
func (f *filler) command(c *Command) [][]byte {
	f.argv = append(f.argv[:0], c.Words...)
	f.fam, f.announced, f.time, f.blocks = c.family, -1, false, c.Blocks
	f.without = f.target.Forbidden[c.ID]
	f.fill(c.args)
	return f.argv
}

func (f *filler) fill(args []arg) {
	for i := range args {
		a := &args[i]
		if a.optional && f.r.IntN(100) >= f.optionalPercent || f.banned(a) {
			continue
		}
		n := 1
		if a.multiple {
			n += f.few()
			if f.announced >= 0 {
				n, f.announced = f.announced, -1
			}
		}
		for j := range n {
			if len(a.token) > 0 && (j == 0 || a.repeat) {
				f.argv = append(f.argv, f.option(a.token))
			}
			f.one(a)
		}
	}
}

// banned reports whether an option must be left out.
func (f *filler) banned(a *arg) bool {
	if f.noBlock && string(a.token) == "BLOCK" {
		return true
	}
	return len(f.without) > 0 && len(a.token) > 0 && slices.Contains(f.without, string(a.token))
}

// few returns a number from 0 to 4, usually 0.
func (f *filler) few() int {
	n := f.r.IntN(16)
	switch {
	case n < 9:
		return 0
	case n < 13:
		return 1
	}
	return n - 11
}

func (f *filler) one(a *arg) {
	switch a.kind {
	case kindToken:
		// A pure token has no value.
	case kindOneOf:
		if k := &a.kids[f.r.IntN(len(a.kids))]; !f.banned(k) {
			f.alternative(k)
		}
	case kindBlock:
		f.fill(a.kids)
	case kindKey:
		f.argv = append(f.argv, f.key())
	default:
		f.argv = append(f.argv, f.value(a.use))
	}
}

// alternative fills the chosen alternative, even if it is marked optional.
func (f *filler) alternative(a *arg) {
	if len(a.token) > 0 {
		f.argv = append(f.argv, f.option(a.token))
	}
	f.one(a)
}

// option returns an option keyword, rarely with a NUL inside or after it: Redis compares keywords as C strings, and ignores what follows a
// NUL. Command names never get one. dict.c hashes all their bytes with a random seed but compares only up to the NUL, so whether it finds
// such a name is random.
func (f *filler) option(word []byte) []byte {
	if string(word) == "*" {
		return pick(f.r, autoIDs)
	}
	if f.r.IntN(200) > 0 {
		return word
	}
	at := len(word)
	if f.r.IntN(8) == 0 {
		at = f.r.IntN(len(word))
	}
	rest := word[at:]
	if len(rest) == 0 {
		rest = pick(f.r, f.vals[useWord])
	}
	return slices.Concat(word[:at], []byte{0}, rest)
}

// hasOption reports whether Redis reads some argument as one of the keywords.
func hasOption(argv [][]byte, words ...string) bool {
	for _, word := range words {
		if slices.ContainsFunc(argv, func(a []byte) bool { return isOption(a, word) }) {
			return true
		}
	}
	return false
}

// isOption reports whether Redis reads a as the keyword.
func isOption(a []byte, word string) bool {
	a, _, _ = bytes.Cut(a, []byte{0})
	return bytes.EqualFold(a, []byte(word))
}

var small = Texts("0", "1", "2", "3", "4")

func (f *filler) value(u use) []byte {
	switch u {
	case useCount:
		if f.r.IntN(16) == 0 {
			return pick(f.r, f.vals[useCount])
		}
		n := 1 + f.few()
		f.announced = n
		if f.r.IntN(16) == 0 {
			f.announced = n - 1
		}
		return small[min(n, len(small)-1)]
	case useDuration, useUnixTime, useTimeout:
		f.time = true
		if u == useDuration && f.blocks {
			u = useTimeout // XREAD BLOCK
		}
	case useCommand:
		if f.r.IntN(2) == 0 {
			all := f.target.Catalog.All
			return all[f.r.IntN(len(all))].Words[0]
		}
	}
	return pick(f.r, f.vals[u])
}
