package commands

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/reference/bugs"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// Features are those that streams test. If the target lacks one, its commands are left out, and are not reported one by one.
const Features = feature.Admin | feature.Bus | feature.SlotKeys | feature.Dump | feature.Transactions | feature.Scripts |
	feature.Functions | feature.PubSub | feature.RESP3 | feature.ACL | feature.Config

// support says what streams leave out for a target. The probe fills it before the first episode and it never changes afterward, so that
// a stream depends only on its seed. The slices are indexed by command id.
type support struct {
	// lacks holds the features whose commands are not sent.
	lacks feature.Set
	// absent marks the commands that are never sent.
	absent []bool
	// skipped marks the commands that are not executed: only their arity, keys and routing are compared. It includes the absent ones.
	skipped []bool
	// forbidden holds the options that a command is executed without.
	forbidden [][]string
	// unread marks the commands that are not used to compare the state, because they differ even for equal data.
	unread []bool
	// directives holds what episodes may draw.
	directives []directive
	// reference detects the inputs that the oracle is known to get wrong.
	reference bugs.Detectors
	// activeExpiry is set if a server may delete an expired key at any time.
	activeExpiry bool
	// hidesBlocked is set if INFO does not count blocked clients, so that a stream cannot wait for a client to block.
	hidesBlocked bool
}

func newSupport() *support {
	n := len(loadCatalog().all)
	return &support{
		absent: make([]bool, n), skipped: make([]bool, n), forbidden: make([][]string, n), unread: make([]bool, n),
		reference: bugs.Detect(oracle.Identity{Product: "redis", Version: oracle.BaselineVersion}),
	}
}

func (sup *support) omit(c *command) { sup.absent[c.id], sup.skipped[c.id] = true, true }

// has reports whether the command with a name such as "cluster|info" may be sent.
func (sup *support) has(name string) bool { return !sup.absent[loadCatalog().byName[name].id] }

// omits reports whether a call must not be sent. id may be noCommand.
func (sup *support) omits(id uint16, argv [][]byte) bool {
	return id != noCommand && sup.absent[id] || sup.lacks != 0 && featureOf(argv)&sup.lacks != 0 || sup.activeExpiry && expiredAlready(argv)
}

func featureOf(argv [][]byte) feature.Set {
	if len(argv) == 1 {
		return feature.OfCommand(string(argv[0]), "")
	}
	return feature.OfCommand(string(argv[0]), string(argv[1]))
}

// call is one sample of a command in the probe.
type call struct {
	argv   [][]byte
	failed bool
}

// learn forbids the options with which most calls of a command failed. If no option explains the failures, the command is skipped.
func (sup *support) learn(c *command, calls []call) {
	words := tokensOf(c.args)
	for slices.ContainsFunc(calls, func(c call) bool { return c.failed }) {
		blamed, highest := "", 0.5
		for _, w := range words {
			failed, all := 0, 0
			for _, call := range calls {
				if hasOption(call.argv, w) {
					all++
					if call.failed {
						failed++
					}
				}
			}
			if share := float64(failed) / float64(max(1, all)); share > highest {
				blamed, highest = w, share
			}
		}
		calls = slices.DeleteFunc(calls, func(c call) bool { return blamed != "" && hasOption(c.argv, blamed) })
		if blamed == "" || len(calls) == 0 {
			sup.skipped[c.id], sup.forbidden[c.id] = true, nil
			return
		}
		sup.forbidden[c.id] = append(sup.forbidden[c.id], blamed)
	}
}

// missingCommand is a command that the oracle has and the target lacks.
type missingCommand struct {
	name string
	// cause is what a case that sends the command would report, so that one baseline entry accepts both.
	cause verdict.Cause
}

// Lacks implements [campaign.Lacking]. It returns the missing commands in up to two entries, those that the baseline accepts and the rest.
// A baseline that is being updated gets an entry for each.
func (e *Engine) Lacks() (lacks []campaign.Lack) {
	var accepted, others []string
	var differences []verdict.Cause
	reason, sameReason := "", true
	for _, m := range e.missing {
		why := ""
		if e.opts.Baseline != nil {
			why = e.opts.Baseline.AddFinding(m.cause)
		}
		if why == "" {
			others, differences = append(others, m.name), append(differences, m.cause)
		} else {
			accepted, reason = append(accepted, m.name), cmp.Or(reason, why)
			sameReason = sameReason && why == reason
		}
	}
	if !sameReason {
		reason += ", and others"
	}
	add := func(names []string, known string, differences []verdict.Cause) {
		if slices.Sort(names); len(names) > 0 {
			cause := verdict.Lacks + " " + count(len(names), "command")
			lacks = append(lacks, campaign.Lack{Cause: cause, Evidence: strings.Join(names, ", "), Known: known, Differences: differences})
		}
	}
	add(accepted, reason, nil)
	add(others, "", differences)
	return lacks
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// layoutGaps says what each layout cannot test.
var layoutGaps = [...]string{
	layoutOpenSlots: "the replica role, unassigned slots, and CLUSTER views and slot changes (the peers are real nodes)",
	layoutPeers:     "the replica role, open and unassigned slots, and CLUSTER views and slot changes (the peers are real nodes)",
	layoutSingle:    "redirects, and CLUSTER views and slot changes (one node owns every slot)",
}

// leftOut says in one line what streams do not test on this target. It is empty if they test everything.
// differing counts the commands that are skipped or lose options because their writes differ.
func (e *Engine) leftOut(differing int) string {
	sup := e.bed.support
	var parts []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	features := e.bed.server.Lacks & Features &^ (feature.Bus | feature.Admin)
	add(e.bed.layout != layoutPuppets, "%s", layoutGaps[e.bed.layout])
	add(features != 0, "%s", features.Title())
	add(len(e.missing) > 0, "%s", count(len(e.missing), "missing command"))
	add(differing > 0, "%s, or options of them, that write other data", count(differing, "command"))
	add(sup.hidesBlocked, "blocked clients")
	add(sup.activeExpiry, "expiry times in the past")
	add(len(sup.directives) < len(directives), "%d of %d configuration directives", len(directives)-len(sup.directives), len(directives))
	if parts == nil {
		return ""
	}
	return "left out for this target: " + strings.Join(parts, "; ")
}
