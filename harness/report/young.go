package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/slot"
)

// This file helps the author of an unfinished server: it moves the findings to the top that must be fixed first, and says in a sentence what is wrong.

// maxBlockers is how many failed set-ups, which keep cases from running, are listed before the differences.
const maxBlockers = 3

// formsClusters matches the commands without which a client such as redis-cli cannot form a cluster or migrate a slot.
var formsClusters = lazyre.New(`^CLUSTER (ADDSLOTS|ADDSLOTSRANGE|MEET|REPLICATE|SETSLOT)$`)

// precedence says how far up a finding is listed. The zero value leaves the finding in its place.
type precedence struct {
	tier int
	// blockedCases is how many cases a failed set-up keeps from running. It orders the findings of one tier.
	blockedCases int
}

// The tiers of a precedence. A higher tier is listed first.
const (
	tierOther        = iota
	tierSetUp        // a failed set-up that keeps many cases from running
	tierClusterSetUp // such a set-up that also keeps clients from forming a cluster
	tierRouting
	tierDocumentedCrash // a campaign's crash that the table of documented bugs lists, which is no news
	tierCrash
)

// leadWithWorst sorts the findings that hurt most to the top: crashes, then wrong routing, which stops clients, and then the failed set-ups that keep
// the most cases from running. A set-up that refuses one of [formsClusters] stops clients too, so it precedes the other set-ups.
func leadWithWorst(list []finding) {
	var counts []int
	for i := range list {
		_, n := list[i].blocks()
		counts = append(counts, n)
	}
	least := 2
	if n := len(counts) - maxBlockers; n > 0 {
		least = max(least, slices.Sorted(slices.Values(counts))[n])
	}
	for i := range list {
		switch f, n := &list[i], counts[i]; {
		case f.fatal && f.isDocumented():
			f.lead = precedence{tier: tierDocumentedCrash}
		case f.fatal:
			f.lead = precedence{tier: tierCrash}
		case f.severity == causekey.Routing && f.count > 1 && causekey.Parse(f.causes[0]).ShowsWhereKeysAre(): // a single case may be an exception
			f.lead = precedence{tier: tierRouting}
		case n >= least:
			f.lead = precedence{tier: tierSetUp, blockedCases: n}
			if h, _ := f.blocks(); formsClusters.MatchString(h.Subject) && strings.HasPrefix(h.Got, "-") {
				f.lead.tier = tierClusterSetUp
			}
		}
	}
	slices.SortStableFunc(list, func(a, b finding) int {
		return cmp.Or(cmp.Compare(b.lead.tier, a.lead.tier), cmp.Compare(b.lead.blockedCases, a.lead.blockedCases))
	})
}

// blocks returns the failed set-up step of the finding that keeps the most cases from running, and the number of those cases. Each reason why a node
// does not start counts as a different step.
func (f *finding) blocks() (worst evidence.Hit, most int) {
	byReason := map[string][]*evidence.CaseEntry{}
	for _, h := range slices.Backward(f.hits) {
		reason := h.Subject
		if h.Subject == "node" {
			reason = digits.ReplaceAllString(lastWords(h.Title), "")
		}
		if f.fatal || reason == "" || !h.In.NotRun || h.Follows || !stopped(h.In, h.Line) || slices.Contains(byReason[reason], h.In) {
			continue
		}
		if byReason[reason] = append(byReason[reason], h.In); len(byReason[reason]) >= most {
			worst, most = h, len(byReason[reason])
		}
	}
	return worst, most
}

var digits = lazyre.New(`[0-9]+`)

// lastWords returns what the title of a refused start quotes from the server's log, or else the title.
func lastWords(title string) string {
	if _, said, found := strings.Cut(title, `": `); found {
		return said
	}
	return title
}

// plainly says in a sentence what is wrong, such as "CLUSTER SLOTS leaves out slots that have an owner". It is empty for a change between releases,
// and if quoting both answers says it better.
func (f *finding) plainly() string {
	if !f.isOwnAnswer() {
		return ""
	}
	if h, n := f.blocks(); f.lead.blockedCases > 0 {
		what, answer := causekey.Parse(h.Key).Command()+" is wrong", h.Got+", not "+h.Want
		if _, step := badStep(h.In, h.Line); h.Subject == "node" {
			what, answer = "A node does not start", lastWords(h.Title)
		} else if step != nil && strings.HasPrefix(h.Got, "-") {
			what, answer = strings.Join(causekey.Options(strings.Fields(firstLine(step.Text))), " ")+" is refused", h.Got
		}
		return fmt.Sprintf("%s, which stops %s: %s", what, plural.Of(n, "case"), answer)
	}
	h, k := f.hits[0], causekey.Parse(f.causes[0])
	switch first, _ := causekey.GroupOf(h.Key); {
	case first.Misrouting() != "" && slices.ContainsFunc(f.causes, func(key string) bool {
		g, _ := causekey.GroupOf(key)
		return g.Theme != first.Theme
	}):
		return causekey.List("Commands are "+first.Misrouting(), f.members())
	case k.Subject == "any redirect":
		return fmt.Sprintf("A redirect names the wrong %s: %s, not %s", k.Got, h.Got, h.Want)
	case k.Command() == "CLUSTER SLOTS":
		for _, h := range f.hits {
			if _, step := badStep(h.In, h.Line); step != nil && h.Cell.Call == "" {
				if _, _, want, got := step.Sides(); wrongMap(want, got) != "" {
					return "CLUSTER SLOTS " + wrongMap(want, got)
				}
			}
		}
	}
	return ""
}

// isOwnAnswer reports whether the finding is a wrong answer in a case, from a server that is not just another build of the reference.
func (f *finding) isOwnAnswer() bool {
	return !f.change && !f.ofCampaign && f.hits != nil && !f.fatal && f.evidence == "" && !f.hits[0].Follows
}

// wrongMap says how the owners in two answers to CLUSTER SLOTS differ, or returns "".
func wrongMap(want, got []string) string {
	exceeds := func(a, b map[string]slot.Set) bool {
		for id, set := range a {
			other := b[id]
			if extra := set.Minus(&other); !extra.Empty() {
				return true
			}
		}
		return false
	}
	switch w, g := owners(want), owners(got); {
	case w == nil || g == nil:
	case exceeds(g, w):
		return "lists slots that the node does not own"
	case exceeds(w, g):
		return "leaves out slots that have an owner"
	}
	return ""
}

// owners reads an answer to CLUSTER SLOTS as the slots of each master, by its id. It is nil for any other answer.
func owners(lines []string) map[string]slot.Set {
	if len(lines) == 0 || !strings.HasPrefix(lines[0], "*") {
		return nil
	}
	out := map[string]slot.Set{}
	const first, last, id = 1, 2, 6 // lines after the head of a range
	for i, line := range lines[:max(0, len(lines)-id)] {
		if !strings.HasPrefix(line, "  *") {
			continue
		}
		number := func(at int) string { return strings.TrimPrefix(strings.TrimSpace(lines[i+at]), ":") }
		lo, hi, err := slot.ParseRange(number(first) + "-" + number(last))
		if err != nil {
			return nil
		}
		set := out[lines[i+id]]
		set.AddRange(lo, hi)
		out[lines[i+id]] = set
	}
	return out
}
