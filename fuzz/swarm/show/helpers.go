package show

import (
	_ "embed"
	"slices"
	"strings"
	"unicode"
)

// helpers is the Python module from which a script copies what it uses. Its first block has the imports, and each other one a function, a
// class or variables. A function must be called by name, not passed as a value, or it is not copied.
//
//go:embed helpers.py
var helpers string

// blockSeparator is the two blank lines between top-level definitions.
const blockSeparator = "\n\n\n"

// withHelpers returns a complete program: the imports, body, the helpers that those need, and the last line.
func withHelpers(body, lastLine string) string {
	blocks := strings.Split(strings.TrimSpace(helpers), blockSeparator)
	needed := neededBy(body+"\n"+lastLine, blocks[1:])
	code := strings.Join(slices.Concat([]string{body}, needed, []string{lastLine}), blockSeparator)
	return importsOf(code, blocks[0]) + blockSeparator + code
}

// neededBy returns the blocks without the functions that code does not call, directly or indirectly.
func neededBy(code string, blocks []string) []string {
	needed := map[string]bool{}
	for queue := []string{code}; len(queue) > 0; queue = queue[1:] {
		for _, block := range blocks {
			signature, isFunction := strings.CutPrefix(block, "def ")
			name, _, _ := strings.Cut(signature, "(")
			if !needed[block] && (!isFunction || mentions(queue[0], name+"(")) {
				needed[block] = true
				queue = append(queue, block)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(blocks), func(block string) bool { return !needed[block] })
}

// importsOf returns the lines of a module's header that code needs.
func importsOf(code, header string) string {
	var lines []string
	for line := range strings.SplitSeq(header, "\n") {
		module, isModule := strings.CutPrefix(line, "import ")
		if strings.HasPrefix(line, "from ") || isModule && mentions(code, module+".") {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// mentions reports whether code has a text that is not the end of a longer name, and not an attribute.
func mentions(code, text string) bool {
	inName := func(r rune) bool { return r == '.' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	pieces := strings.Split(code, text)
	return slices.ContainsFunc(pieces[:len(pieces)-1], func(before string) bool { return strings.TrimRightFunc(before, inName) == before })
}
