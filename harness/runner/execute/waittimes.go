package execute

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

// WaitTimesFile is the table of how long Redis took in those steps of the built-in cases that wait for something. Time limits follow from it, and
// tools/recordwaits writes it. Each line has the name of a case, and then KEY=TIME for each of its waits.
const WaitTimesFile = "harness/runner/execute/times.txt"

//go:embed times.txt
var waitTimesText string

var table = sync.OnceValue(func() map[string]map[string]time.Duration {
	out := map[string]map[string]time.Duration{}
	for line := range strings.Lines(waitTimesText) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		out[words[0]] = map[string]time.Duration{}
		for _, word := range words[1:] {
			key, value, _ := strings.Cut(word, "=")
			took, err := time.ParseDuration(value)
			if err != nil {
				panic(fmt.Sprintf("%s: %s: %v", WaitTimesFile, words[0], err))
			}
			out[words[0]][key] = took
		}
	}
	return out
})

// RecordedWait returns how long Redis took in each waiting step of c, by the step's line number. There are no times for a user's case. If a step has changed
// since the recording, neither that step nor any later step has a time.
func RecordedWait(c *scenario.Case) map[int]time.Duration {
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

// WaitTimeLine returns the line for a case in the table of wait times. times has the duration of each wait by the step's line number, which Line rounds to
// seconds.
func WaitTimeLine(c *scenario.Case, times map[int]time.Duration) string {
	out, keyOf := c.Name(), keys(c)
	for _, st := range c.Steps() {
		if took, ok := times[st.Line]; ok {
			out += " " + keyOf[st.Line] + "=" + took.Round(time.Second).String()
		}
	}
	return out + "\n"
}

// keys returns a key for each step, by line number. A key is a hash of the step and all steps before it, so editing a step invalidates the times from
// there on.
func keys(c *scenario.Case) map[int]string {
	const size = 4
	out, h := map[int]string{}, sha256.New()
	for _, st := range c.Steps() {
		fmt.Fprintln(h, st.Text())
		out[st.Line] = hex.EncodeToString(h.Sum(nil)[:size])
	}
	return out
}
