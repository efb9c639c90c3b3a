package vectors

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// goHeader is the first line of a corpus file of go test -fuzz. Each further line is one argument of the fuzz target.
const goHeader = "go test fuzz v1"

var goBytes = lazyre.New(`^(?:\[\]byte|string)\(\s*(.*?)\s*\)$`)

// goCorpus returns the corpus file for a fuzz target that takes one []byte.
func goCorpus(data []byte) []byte { return fmt.Appendf(nil, "%s\n[]byte(%q)\n", goHeader, data) }

// IsGoCorpus reports whether text is a corpus file of go test -fuzz.
func IsGoCorpus(text []byte) bool { return bytes.HasPrefix(text, []byte("go test fuzz ")) }

// ParseGoCorpus returns the one []byte or string argument in a corpus file of go test -fuzz. Arguments of other types are ignored.
func ParseGoCorpus(text []byte) ([]byte, error) {
	lines := strings.Split(string(text), "\n")
	if strings.TrimSpace(lines[0]) != goHeader {
		return nil, fmt.Errorf("line 1: want %q", goHeader)
	}
	var values []string
	for i, line := range lines {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "[]byte") && !strings.HasPrefix(line, "string") {
			continue
		}
		value, err := strconv.Unquote(goBytes.ReplaceAllString(line, "$1"))
		if err != nil {
			return nil, fmt.Errorf("line %d: want a complete Go string literal in parentheses", i+1)
		}
		values = append(values, value)
	}
	switch len(values) {
	case 0:
		return nil, errors.New("the fuzz target has no []byte or string argument")
	case 1:
		return []byte(values[0]), nil
	}
	return nil, fmt.Errorf("the fuzz target has %d []byte or string arguments; delete the lines of all but the packet", len(values))
}
