// Package waittimes knows how long Redis has needed in the steps of the built-in cases that wait for something. The runner derives its
// limits from that, and internal/tools/recordwaits writes it.
package waittimes

import (
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// File is the path of the table in the repository. Each line has the name of a case, and then KEY=TIME for each of its waits.
const File = "internal/harness/waittimes/times.txt"

//go:embed times.txt
var text string

var table = sync.OnceValue(func() map[string]map[string]time.Duration {
	out := map[string]map[string]time.Duration{}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		out[words[0]] = map[string]time.Duration{}
		for _, word := range words[1:] {
			key, value, _ := strings.Cut(word, "=")
			took, err := time.ParseDuration(value)
			if err != nil {
				panic(fmt.Sprintf("%s: %s: %v", File, words[0], err))
			}
			out[words[0]][key] = took
		}
	}
	return out
})

// Of returns Redis's times by the line of their step. It has none for a user's case, and none from the first step on that has changed since
// they were recorded.
func Of(c *scenario.Case) map[int]time.Duration {
	times := table()[c.Name()]
	if times == nil || c.Loose {
		return nil
	}
	out := map[int]time.Duration{}
	for line, key := range keys(c) {
		if took, ok := times[key]; ok {
			out[line] = took
		}
	}
	return out
}

// Line returns the line of the table for a case with these times, by the line of their step. They are rounded to seconds.
func Line(c *scenario.Case, times map[int]time.Duration) string {
	out, keyOf := c.Name(), keys(c)
	for _, st := range c.Steps() {
		if took, ok := times[st.Line]; ok {
			out += " " + keyOf[st.Line] + "=" + took.Round(time.Second).String()
		}
	}
	return out + "\n"
}

// keys returns, by line, a hash of each step together with all those before it.
func keys(c *scenario.Case) map[int]string {
	const size = 4
	out, h := map[int]string{}, sha256.New()
	for _, st := range c.Steps() {
		fmt.Fprintln(h, st.Text())
		out[st.Line] = hex.EncodeToString(h.Sum(nil)[:size])
	}
	return out
}
