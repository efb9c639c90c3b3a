package execute

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// refusal is the answer for a server that exited at startup. The answer names the offending redis.conf directive if the log does, and otherwise has
// the last log message. An unknown directive counts as a missing feature, except on the bundled node, which must know all of Redis's directives.
func refusal(id oracle.Identity, log string) Output {
	out := Output{Kind: "start", Lines: []string{"refused to start"}, lacks: moduleRefused(log)}
	lines := splitLines(strings.TrimSpace(log))
	for i, l := range lines {
		at, ok := strings.CutPrefix(logMessage(l), ">>> '")
		if !ok {
			continue
		}
		at = strings.TrimSuffix(at, "'")
		out.Lines[0] += " at " + at
		if i+1 < len(lines) && unknownDirective.MatchString(logMessage(lines[i+1])) && id.How != oracle.Bundled {
			name, _, _ := strings.Cut(at, " ")
			out.lacks = fmt.Sprintf("the directive %s, which %s (%s) does not have", name, id.Short(), id.How)
		}
		return out
	}
	for _, line := range slices.Backward(lines) {
		if logStamp.MatchString(line) {
			out.Lines = append(out.Lines, logMessage(line))
			break
		}
	}
	return out
}

// unknownDirective matches the message for an unknown directive in Redis 7 and earlier, Valkey, and Redis 8.
var unknownDirective = lazyre.New("^(Bad directive or wrong number of arguments|Module Configuration detected without loadmodule)")

// logStamp is what precedes a message in a log: process, role, time and level.
var logStamp = lazyre.New(`^\d+:[A-Z] \d+ \w+ \d{4} [0-9:.]+ [.\-*#] `)

func logMessage(line string) string { return strings.TrimSpace(logStamp.ReplaceAllString(line, "")) }
