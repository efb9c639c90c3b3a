package cases

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Bugs of Redis 8.6.3 that commands trigger; see docs/findings.md.
const (
	syncRetry      = "syncslots-retry-without-node-id"
	slotOfAnother  = "transaction-acts-on-another-slot"
	sortStaleErrno = "sort-stale-errno"
	endlessSample  = "endless-sample"
)

var (
	syncSlots = regexp.MustCompile(`(?i)\bSYNCSLOTS SYNC (\S+)`)
	nodeID    = regexp.MustCompile(`(?i)\bSYNCSLOTS CONF\b.* NODE-ID\b`)
	// hugeSample matches a request for ten million random members or more, with repetition.
	hugeSample = regexp.MustCompile(`(?i)\b(SRANDMEMBER|HRANDFIELD|ZRANDMEMBER) \S+ -\d{8}`)
	// outOfRange matches a number that can make strtod set ERANGE.
	outOfRange = regexp.MustCompile(`(?i)\de[-+]?\d{3}`)

	// In a transaction, Redis looks for what these commands reach in the transaction's own slot. The second pattern matches a step
	// that gives them something to reach.
	reachesOtherSlots = [][2]*regexp.Regexp{
		{regexp.MustCompile(`(?i)\b(CLIENT KILL|ACL (DELUSER|SETUSER))\b`), regexp.MustCompile(`(?i)\bSSUBSCRIBE\b`)},
		{regexp.MustCompile(`(?i)\bRANDOMKEY\b`), regexp.MustCompile(`(?i)\b(PX|PEXPIRE|PSETEX)\b`)},
		{regexp.MustCompile(`(?i)\bFLUSH(ALL|DB)\b`), regexp.MustCompile(`(?i)\b(WATCH|XREADGROUP)\b`)},
	}
)

// commandBug names the bug that a case could trigger, or returns "". It does not work out slots, so it also holds back some safe cases.
func commandBug(c *scenario.Case) string {
	inMulti, identified, tasks := map[string]bool{}, map[string]bool{}, map[string]bool{}
	var all, queued strings.Builder
	for _, st := range c.Steps() {
		text := st.Text()
		if hugeSample.MatchString(text) {
			return endlessSample
		}
		all.WriteString(text + "\n")
		identified[st.Actor] = identified[st.Actor] || nodeID.MatchString(text)
		if m := syncSlots.FindStringSubmatch(text); m != nil {
			if tasks[m[1]] && !identified[st.Actor] {
				return syncRetry
			}
			tasks[m[1]] = true
		}
		switch command := strings.ToUpper(strings.TrimPrefix(text, st.Actor+" ")); {
		case command == "MULTI" || command == "EXEC" || command == "DISCARD":
			inMulti[st.Actor] = command == "MULTI"
		case inMulti[st.Actor]:
			queued.WriteString(text + "\n")
		}
	}
	for _, pair := range reachesOtherSlots {
		if pair[0].MatchString(queued.String()) && pair[1].MatchString(all.String()) {
			return slotOfAnother
		}
	}
	return ""
}

// sortsAfterRangeError reports whether a run ended at a SORT that Redis refused, after a number that is out of range. Redis's SORT looks at
// errno without clearing it first.
func sortsAfterRangeError(res *verdict.Result) bool {
	return lastStep(res).Oracle != nil && slices.Contains(lastOfOracle(res), "-ERR One or more scores can't be converted into double") &&
		slices.ContainsFunc(res.Steps, func(st verdict.Step) bool { return outOfRange.MatchString(st.Text) })
}
