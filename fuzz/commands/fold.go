package commands

import "github.com/slotdiff/slotdiff/internal/lazyre"

// folder maps the ids and ports of one side to names. It replaces only entire words, because the digits of a port may be part of a time.
type folder map[string]string

var words = lazyre.New(`\w+`)

func (f folder) replace(text string) string {
	return words.ReplaceAllStringFunc(text, func(w string) string {
		if name, ok := f[w]; ok {
			return name
		}
		return w
	})
}

// word returns the id or port that maps to name, or "".
func (f folder) word(name string) string {
	for w := range f {
		if f[w] == name {
			return w
		}
	}
	return ""
}

func (bed *testbed) folders() [2]folder {
	return [2]folder{bed.sides[oracleSide].fold, bed.sides[targetSide].fold}
}
