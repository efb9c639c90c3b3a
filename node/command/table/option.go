package table

import "bytes"

// Option normalizes an argument that Redis compares with strcasecmp, such as a keyword: it cuts at the first NUL and lowercases ASCII. So
// "EX\x00y" is the option EX, and "\x00EX" is empty. Names of commands, subcommands, keys, users and directives are not cut; see Lookup.
func Option(b []byte) string {
	return string(appendOption(make([]byte, 0, 32), b)) // short enough to be inlined, so the result can stay on the caller's stack
}

func appendOption(buf, b []byte) []byte { return lower(buf, beforeNUL(b)) }

// beforeNUL is an argument as C reads it.
func beforeNUL(b []byte) []byte {
	before, _, _ := bytes.Cut(b, []byte{0})
	return before
}

// IsOption reports whether an argument equals name under strcasecmp.
func IsOption(b []byte, name string) bool {
	b = beforeNUL(b)
	if len(b) != len(name) {
		return false
	}
	for i, ch := range b {
		if small(ch) != small(name[i]) {
			return false
		}
	}
	return true
}

func small(ch byte) byte {
	if 'A' <= ch && ch <= 'Z' {
		ch += 'a' - 'A'
	}
	return ch
}
