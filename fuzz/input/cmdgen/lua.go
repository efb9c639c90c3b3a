package cmdgen

import (
	"bytes"
	_ "embed"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file generates Lua programs for EVAL from the grammar in lua_grammar.txt. A program ends quickly, uses no keys, and gives the same reply
// on every run in Redis. The reply is a trace of the values and errors that it has seen.

//go:embed lua_grammar.txt
var luaGrammarText string

// luaContext is a set of things that are allowed at a place in a program.
type luaContext uint8

const (
	inVararg luaContext = 1 << iota
	inLoop
)

// luaRule is a symbol with its alternatives. Each appears as often as its weight says.
type luaRule struct {
	name   string
	all    []*luaAlternative
	simple []*luaAlternative // those that end the recursion soon
}

type luaAlternative struct {
	needs luaContext
	parts []luaPart
}

// luaPart is literal text, followed by a symbol unless it is the last.
type luaPart struct {
	text string
	rule *luaRule
}

var (
	luaSymbol = lazyre.New(`\$([A-Z]+)`)
	options   = lazyre.New(`^(\d*)([!vl]*): `)
)

// luaGrammar returns the start symbol. An error in the embedded file is a bug.
var luaGrammar = sync.OnceValue(func() *luaRule {
	rules := map[string]*luaRule{"NOTHING": {all: []*luaAlternative{{}}}}
	named := func(name string) *luaRule {
		if rules[name] == nil {
			rules[name] = &luaRule{name: name}
		}
		return rules[name]
	}
	var current *luaRule
	for line := range strings.Lines(luaGrammarText) {
		text := strings.TrimSpace(line)
		switch {
		case text == "" || line[0] == '#':
		case line[0] == '\t':
			current.add(text, named)
		default:
			words := strings.Fields(text)
			current = named(words[0])
			for _, word := range words[1:] {
				current.add(word, named)
			}
		}
	}
	for name, r := range rules {
		if len(r.all) == 0 {
			panic("cmdgen: lua_grammar.txt does not define " + name)
		}
		if len(r.simple) == 0 {
			r.simple = r.all
		}
	}
	return rules["PROGRAM"]
})

func (r *luaRule) add(text string, named func(string) *luaRule) {
	weight, flags := 1, ""
	if m := options.FindStringSubmatch(text); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil {
			weight = n
		}
		flags, text = m[2], text[len(m[0]):]
	}
	a := &luaAlternative{}
	if strings.Contains(flags, "v") {
		a.needs |= inVararg
	}
	if strings.Contains(flags, "l") {
		a.needs |= inLoop
	}
	from := 0
	for _, at := range luaSymbol.FindAllStringSubmatchIndex(text, -1) {
		a.parts = append(a.parts, luaPart{text[from:at[0]], named(text[at[2]:at[3]])})
		from = at[1]
	}
	a.parts = append(a.parts, luaPart{text: text[from:]})
	for range weight {
		if r.all = append(r.all, a); strings.Contains(flags, "!") {
			r.simple = append(r.simple, a)
		}
	}
}

// Beyond either bound, only simple alternatives are chosen.
const (
	maxLuaDepth = 13
	maxLuaBytes = 2500
)

type luaGenerator struct {
	rand *rand.Rand
	out  []byte
}

// luaProgram returns a program that depends only on what r yields.
func luaProgram(r *rand.Rand) []byte {
	g := luaGenerator{rand: r, out: make([]byte, 0, 2*maxLuaBytes)}
	g.expand(luaGrammar(), inVararg, 0)
	if r.IntN(3) == 0 { // line breaks test the positions in errors
		for i, c := range g.out {
			if c == ' ' && r.IntN(3) == 0 {
				g.out[i] = '\n'
			}
		}
	}
	return g.out
}

func (g *luaGenerator) expand(r *luaRule, in luaContext, depth int) {
	start := len(g.out)
	switch r.name {
	case "BODY":
		in = 0
	case "VARARGBODY":
		in = inVararg
	case "LOOPBODY":
		in |= inLoop
	}
	choices := r.all
	if depth+g.rand.IntN(maxLuaDepth/2) > maxLuaDepth || start > maxLuaBytes {
		choices = r.simple
	}
	a := choices[g.rand.IntN(len(choices))]
	for a.needs&^in != 0 {
		a = choices[g.rand.IntN(len(choices))]
	}
	for _, p := range a.parts {
		if g.out = append(g.out, p.text...); p.rule != nil {
			g.expand(p.rule, in, depth+1)
		}
	}
	if strings.HasPrefix(r.name, "DAMAGED") {
		g.out = appendLiteral(g.out[:start], g.damage(bytes.Clone(g.out[start:])))
	}
}

// damage deletes, inserts or replaces bytes at up to two places, or cuts the text short.
func (g *luaGenerator) damage(text []byte) []byte {
	const noise = "\x00\n\r\t \"'\\[]{}()=.,;:-+#<>~e0x9u_\x7f\xc3\xff"
	for range g.rand.IntN(3) {
		at := g.rand.IntN(len(text) + 1)
		rest := bytes.Clone(text[min(at+g.rand.IntN(3), len(text)):])
		text = text[:at]
		if g.rand.IntN(2) == 0 {
			text = append(text, noise[g.rand.IntN(len(noise))])
		}
		if g.rand.IntN(8) > 0 {
			text = append(text, rest...)
		}
	}
	return text
}

// appendLiteral appends text as a Lua string without spaces.
func appendLiteral(b, text []byte) []byte {
	b = append(b, '"')
	for _, c := range text {
		needsEscape := c <= ' ' || c >= 0x7f || c == '"' || c == '\\'
		if needsEscape {
			b = fmt.Appendf(b, `\%03d`, c)
		} else {
			b = append(b, c)
		}
	}
	return append(b, '"')
}
