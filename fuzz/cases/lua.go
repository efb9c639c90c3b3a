package cases

import (
	_ "embed"
	"strings"
)

var (
	//go:embed describe.lua
	describeSource string
	//go:embed repeat.lua
	repeatSource string

	describeScript = onOneLine(describeSource)
	repeatScript   = onOneLine(repeatSource)
)

// onOneLine returns a Lua program without its comments and line breaks, for a step of a case. No string in it may contain "--" or two spaces.
func onOneLine(source string) string {
	var words []string
	for line := range strings.Lines(source) {
		code, _, _ := strings.Cut(line, "--")
		words = append(words, strings.Fields(code)...)
	}
	return strings.Join(words, " ")
}
