package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/payload"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	quoted = lazyre.New(`"(?:[^"\\]|\\.)*"`)
	nodeID = lazyre.New(`\b[0-9a-f]{40}\b`)
	// otherFlags matches node flags that end in bits for which Redis has no name.
	otherFlags = lazyre.New(`\bflags=(?:\w+,)*0x([0-9a-f]{1,4})\b`)
	mflags     = lazyre.New(`\bmflags=(0[1-9a-f]|[1-9a-f][0-9a-f])0000\b`)
)

// readable decodes the payloads and flags in a text, and shortens its node ids.
func readable(text string) string {
	text = quoted.ReplaceAllStringFunc(text, func(s string) string {
		if p, _ := payload.Parse(s); p.Intact {
			return fmt.Sprintf("<payload of RDB version %d: %s>", p.Version, resp.Quote([]byte(p.Body)))
		}
		return s
	})
	text = mflags.ReplaceAllStringFunc(text, func(s string) string {
		bits, _ := strconv.ParseUint(mflags.FindStringSubmatch(s)[1], 16, 8) // the pattern has checked it
		return fmt.Sprintf("%s (%s)", s, bus.MFlags{byte(bits)}.Names())
	})
	text = otherFlags.ReplaceAllStringFunc(text, func(s string) string {
		bits, _ := strconv.ParseUint(otherFlags.FindStringSubmatch(s)[1], 16, 16) // the pattern has checked it
		if f := bus.NodeFlags(bits); bus.Valkey.FlagsText(f) != f.String() {
			return fmt.Sprintf("%s (in Valkey: %s)", s, bus.Valkey.FlagsText(f))
		}
		return s
	})
	return shortIDs(text)
}

// shortIDs shortens the node ids that cases make up, which repeat one or two digits, by leaving out their middle. Random ids stay whole.
func shortIDs(text string) string {
	return nodeID.ReplaceAllStringFunc(text, func(id string) string {
		if id[4:30] != id[6:32] {
			return id
		}
		return id[:4] + "…" + id[32:]
	})
}

// effects has a phrase for each kind of line that can follow the reply to one call of a sheet, such as what a replica has received.
var effects = map[string]string{
	causekey.Counted:    "What %s adds to the counts in `INFO`",
	causekey.Replicated: "What a replica receives for %s",
	causekey.Afterwards: "The node's flags, master and slots after %s",
}

// sentence says in Markdown what one difference is, such as "The answer to `GET k`: nil, not `:1`". With change, it says "now" and "before", as
// suits two releases.
func sentence(h evidence.Hit, change bool) string {
	k := causekey.Parse(h.Key)
	now, before := "", ", not "
	if change {
		now, before = "now ", ", before "
	}
	if _, step := badStep(h.In, h.Line); change && h.Cell.Call != "" && step != nil && step.Oracle == nil {
		now, before = "", "; the command is new, and its own key specification calls for "
	}
	if h.Added != "" && !h.Later {
		return novelty(h.Added, code)
	}
	subject := code(h.Request())
	for prefix, effect := range effects {
		if strings.HasPrefix(h.Want, prefix) && strings.HasPrefix(h.Got, prefix) && !h.Follows {
			want, got := contrast(h.Want[len(prefix):], h.Got[len(prefix):])
			return fmt.Sprintf(effect+": %s%s%s%s", subject, now, got, before, want)
		}
	}
	switch {
	case k.Got == causekey.UnknownCommand && k.Want == "":
		return fmt.Sprintf("%s is %san unknown command", code(h.OneSided()), now)
	case h.Data != "":
		aspect, values, _ := strings.Cut(h.Data, ", ")
		return fmt.Sprintf("The data differs in %s, %s", prose(aspect), code(values))
	case h.Subject == "" || h.Subject == causekey.AlwaysBroken || h.Follows:
		return code(h.Title)
	case strings.HasPrefix(k.Got, causekey.LacksFields):
		return fmt.Sprintf("%s %slacks %s", subject, now, code(h.Want))
	case strings.HasPrefix(k.Got, causekey.ExtraFields):
		return fmt.Sprintf("%s %salso has %s", subject, now, code(h.Got))
	case k.Subject == causekey.AnyPayload && k.Want != "":
		return fmt.Sprintf("Payloads %shave %s%s%s", now, prose(k.Got), before, prose(k.Want))
	case k.Subject == causekey.Counter:
		subject = "At the end of a case, the counter " + code(counterName(h, k.Got))
	case k.Subject == causekey.Snapshot:
		subject = fmt.Sprintf("At the end of a case, %s", factMeaning(k.Got))
	case strings.Contains(h.Cell.Situation, "multi") && strings.HasSuffix(h.Cell.Want, "\n"+h.Want):
		subject = "The answer to `EXEC` after " + subject
	case h.Calls() != "":
		subject = "The answer to a script that reads " + code(h.Calls())
	case strings.HasPrefix(h.Subject, "recv"):
		subject = "What arrives at " + subject
	default:
		subject = "The answer to " + subject
	}
	switch wanted, given := strings.Split(h.Cell.Want, "\n"), strings.Split(h.Cell.Got, "\n"); { // a missing or extra line shifts the later ones
	case len(given) < len(wanted) && slices.Contains(wanted, h.Got) && slices.Index(wanted, h.Want) > 0 && !slices.Contains(given, h.Want):
		return fmt.Sprintf("%s %slacks the line %s", subject, now, spoken(h.Want))
	case len(given) > len(wanted) && slices.Contains(given, h.Want) && slices.Index(given, h.Got) > 0 && !slices.Contains(wanted, h.Got):
		return fmt.Sprintf("%s %salso has the line %s", subject, now, spoken(h.Got))
	}
	if rest, isAnswer := strings.CutPrefix(subject, "The answer"); isAnswer && isInside(h) {
		subject = "In the answer" + rest
	}
	want, got := contrast(h.Want, h.Got)
	return fmt.Sprintf("%s: %s%s%s%s", subject, now, got, before, want)
}

// counterName returns the full name of the counter that a difference is about, such as "cmdstat_get.calls". Its cause has only the counter's family,
// such as "cmdstat.calls".
func counterName(h evidence.Hit, family string) string {
	for _, p := range h.In.Phases {
		for i := range p.Bad {
			_, _, want, _ := p.Bad[i].Sides()
			for _, line := range want { // the node, the family, the name and the value
				if words := strings.Fields(line); p.Bad[i].Line == 0 && len(words) == 4 && words[1] == family {
					return strings.TrimSuffix(words[2], ":")
				}
			}
		}
	}
	return family
}

// isInside reports whether a difference quotes only a line from inside two longer replies, such as an element of an array. In a sheet, the lines of
// one call's answer may also be several separate replies, which does not count.
func isInside(h evidence.Hit) bool {
	want, got := strings.Split(h.Cell.Want, "\n"), strings.Split(h.Cell.Got, "\n")
	if _, step := badStep(h.In, h.Line); h.Cell.Call == "" && step != nil {
		_, _, want, got = step.Sides()
		return len(want) > 1 && len(got) > 1 && (want[0] == got[0] || strings.IndexAny(want[0], "*%~>") != 0)
	}
	return len(want) > 1 && len(got) > 1 && want[0] == got[0] && strings.IndexAny(want[0], "*%~>$=") == 0
}

// contrast returns short descriptions of two answers that never read the same. If the usual short forms are equal, it quotes both answers around the
// first byte in which they differ.
func contrast(want, got string) (_, _ string) {
	if w, g := differingWords(want, got); spoken(w) != spoken(g) {
		return spoken(w), spoken(g)
	} else if want == got { // they were cut
		return "another value with the same beginning", spoken(g)
	}
	same := 0
	for same < min(len(want), len(got)) && want[same] == got[same] {
		same++
	}
	quote := func(s string) string {
		from := max(0, same-around)
		text := strconv.QuoteToASCII(s[from:min(len(s), same+around)])
		return code(strings.Repeat("…", min(1, from)) + text[1:len(text)-1] + strings.Repeat("…", min(1, max(0, len(s)-same-around))))
	}
	return quote(want), quote(got)
}

// differingWords reduces two lines of key=value words to those that differ, and other long lines to where they begin to differ.
func differingWords(want, got string) (_, _ string) {
	w, g := strings.Fields(want), strings.Fields(got)
	if len(w) != len(g) || want == got || slices.ContainsFunc(w, func(word string) bool { return !strings.Contains(word, "=") }) {
		if min(len(want), len(got)) > longLine*2/3 {
			w, g := marks(readable(want), readable(got))
			return text(excerpt(w)), text(excerpt(g))
		}
		return want, got
	}
	for i, v := range slices.Backward(w) {
		if v == g[i] {
			w, g = slices.Delete(w, i, i+1), slices.Delete(g, i, i+1)
		}
	}
	return strings.Join(w, " "), strings.Join(g, " ")
}

// factMeaning says where a kind of fact in a snapshot comes from.
func factMeaning(kind string) string {
	source, ok := map[string]string{
		"shard": "the members of a shard in `CLUSTER SHARDS`", "shard-order": "the order of a shard's members in `CLUSTER SHARDS`",
		"shard-slots": "the slots of a shard in `CLUSTER SHARDS`", "health": "the health of a node in `CLUSTER SHARDS`",
		"keys": "the number of keys", "saved": "what nodes.conf holds", "packets": "the count of a type of packet in `CLUSTER INFO`",
		"master": "the master of a node", "flags": "the flags of a node", "slots": "the slots of a node", "state": "the cluster state",
		"shard-id": "a node's shard id, compared with the one at its start",
	}[kind]
	if ok {
		return source
	}
	return "the value " + code(kind) + " in a node's state"
}

// spoken puts the first line of an answer into words where it can: "$-1" becomes "nil", and "*3" becomes "an array of 3".
func spoken(line string) string {
	switch n, err := strconv.Atoi(line[min(1, len(line)):]); {
	case line == "$-1" || line == "*-1" || line == "_":
		return "nil"
	case line == "the end":
		return "no further line"
	case line == "nothing" || line == "nothing more":
		return line
	case line == "closed":
		return "a closed connection"
	case err == nil && line[0] == '*':
		return "an array of " + strconv.Itoa(n)
	case err == nil && line[0] == '%':
		return "a map of " + strconv.Itoa(n)
	case packetLine.MatchString(line):
		name, _, _ := strings.Cut(line, " ")
		return "a " + code(name) + " packet"
	}
	return code(safetext.Ellipsis(readable(line), longLine))
}

// situations explains the words in the name of a sheet's column, such as "migrating". Words that only select calls have no explanation.
var situations = map[string]string{
	"own": "the keys are in a slot of this shard", "foreign": "the keys are in a slot of another shard",
	"migrating": "the slot is migrating", "importing": "the slot is being imported", "unassigned": "the slot has no owner",
	"two-slots": "the keys are in two slots of this shard", "two-nodes": "the keys are in the slots of two shards",
	"keys": "the keys exist", "first-key": "only the first key exists", "asking": "after ASKING", "readonly": "after READONLY",
	"resp3": "in RESP3", "multi": "between MULTI and EXEC", "script": "called by a script",
	"beside": "one other client is subscribed and one is blocked", "expired": "the keys have expired",
	"paused": "writes are paused", "follow": "the cursor is followed to its end",
}

// situation puts the name of a sheet's column into words, such as "the slot is migrating; after ASKING". It says nothing about keys if the call has
// none, which shows in that it has no hash tag.
func situation(c verdict.Cell) string {
	var words []string
	for part := range strings.SplitSeq(c.Situation, "+") {
		if (part == "own" || part == "keys") && !strings.Contains(c.Call, "{") {
			continue
		}
		if situations[part] != "" {
			words = append(words, situations[part])
		} else if strings.HasPrefix(part, "after ") {
			words = append(words, part)
		}
	}
	return strings.Join(words, "; ")
}
