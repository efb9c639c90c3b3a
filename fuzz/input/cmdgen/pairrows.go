package cmdgen

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file makes the rows for two builds. They need no recording, so they have every command.

// The kinds of rows, which say where a row can be sent.
const (
	KindHeld    = "held"
	KindKeyed   = "keyed"
	KindKeyless = "keyless"
	// KindReport has the commands that describe the server. Their replies are long, or may vary.
	KindReport = "report"
	// KindAdmin needs fresh servers for each row, and KindExit for each call.
	KindAdmin = "admin"
	KindExit  = "exit"
)

// heldForPairs maps each command that two builds are never sent to the reason.
var heldForPairs = map[string]string{
	"debug": "it exists to crash and to corrupt a server", "module|load": "it loads code", "module|loadex": "it loads code",
	"pfselftest": "it computes for seconds, which would be taken for a hang",
}

var (
	// reports matches the commands that only describe the server, whatever their flags say.
	reports = lazyre.New(`^(command|info|time|lolwut|role|lastsave)$|^(command|memory)\||` +
		`\|(list|get\w*|users|len|log|cat|genpass|dryrun|doctor|graph|histogram|history|latest|replicas|slaves|count-failure-reports|id|idletime|freq|help)$`)
	// measures matches those whose numbers are times or sizes, and shapeless those whose form depends on such numbers or on chance.
	measures  = lazyre.New(`^((cluster\|)?info|time|lastsave|acl\|log|client\|(id|info|list)|object\|(idletime|freq)|xinfo\|consumers|xpending)$|^(memory|hotkeys)\|`)
	shapeless = lazyre.New(`^(lolwut|memory\|(doctor|malloc-stats)|latency\|histogram)$`)
	// takesOver matches the commands without the flag admin that leave a connection without replies.
	takesOver = lazyre.New(`^(quit|client\|reply|script\|debug)$`)
)

// pairKind returns the kind of a command's row. A command without keys that nobody has classified is assumed to change the server's state.
func (c *Command) pairKind(keyed bool) string {
	admin, unknown := slices.Contains(c.Flags, "admin"), LoadCatalog().ByName[c.Name] == nil
	writesSlots := c.group == "cluster" && c.Write || c.Name == "trimslots"
	disrupts := admin || takesOver.MatchString(c.Name) || writesSlots
	switch {
	case heldForPairs[c.Name] != "":
		return KindHeld
	case c.Name == "shutdown":
		return KindExit
	case keyed && !namesAddress(c.args):
		return KindKeyed
	case reports.MatchString(c.Name) && !c.Write:
		return KindReport
	case c.Name == "client|no-evict":
		return KindKeyless
	case disrupts || keyed:
		return KindAdmin
	case slices.Contains(c.Tips, "nondeterministic_output") && !slices.Contains(c.Flags, "readonly"):
		return KindReport
	case unknown && !slices.Contains(c.Flags, "readonly") && c.group != "connection":
		return KindAdmin
	}
	return KindKeyless
}

// PairRows returns the row of a command for two builds with its kind, and a row with its long calls, which may have none. hints are the
// words that its help lists.
func (c *Command) PairRows(hints []string) (kind string, r, long *matrix.Row) {
	own := c.documented()
	s := style{hints: hints, mayDial: c.MayDial()}
	calls, complete := own.callsIn(s)
	r = &matrix.Row{Name: c.MaskName(), Type: own.valueType(), Calls: calls[:min(maxNewCalls, len(calls))], Options: min(maxNewCalls, complete)}
	kind = own.pairKind(r.MostKeys() > 0)
	if kind == KindHeld {
		r.Held = heldForPairs[c.Name]
	} else if complete == 0 {
		kind, r.Held = KindHeld, "its table allows no call whose addresses are on this machine"
	} else {
		r.WrongCounts = c.wrongCountCalls()
	}
	disrupts := kind == KindAdmin || kind == KindExit
	for trait, has := range map[matrix.Traits]bool{
		matrix.Live: true, matrix.Disrupts: disrupts, matrix.Alone: own.changesConnection(),
		matrix.Writes: c.Write || !disrupts && !slices.Contains(c.Flags, "readonly"),
		matrix.Varies: shapeless.MatchString(c.Name), matrix.Measures: measures.MatchString(c.Name),
		matrix.Unordered: slices.Contains(c.Tips, "nondeterministic_output_order") || c.Name == "acl|cat",
	} {
		if has {
			r.Traits |= trait
		}
	}
	long = &matrix.Row{Name: r.Name, Type: r.Type, Traits: r.Traits, Calls: own.longCalls(s)}
	long.Options = len(long.Calls)
	return kind, r, long
}

// documented returns a copy of a command with its arguments filled in if the server documents none: the recorded ones, or else those that its
// table implies.
func (c *Command) documented() *Command {
	own := *c
	if recorded := LoadCatalog().ByName[c.Name]; recorded != nil && c.group == "" {
		own.args, own.group = recorded.args, recorded.group
	}
	if call := own.callBySpecs(); len(own.args) == 0 && call != nil {
		for _, word := range call[len(c.Words):] {
			a := arg{kind: kindToken, token: []byte(word)}
			if word == matrix.Key {
				a = arg{kind: kindKey}
			}
			own.args = append(own.args, a)
		}
	}
	return &own
}

// callsIn is [Command.Calls] in a style, without the calls that name an address beyond the case.
func (c *Command) callsIn(s style) (calls [][]string, complete int) {
	styled := *c
	styled.style = &s
	all, options := styled.Calls()
	for n, call := range all {
		call = slices.Clone(call)
		for i, word := range call {
			if word == sameSlot {
				call[i] = call[i-1]
			}
		}
		if (loopback.Guard{}).Command((&matrix.Row{Traits: matrix.Live}).Guarded(call)...) != nil {
			continue
		}
		if calls = append(calls, call); n < options {
			complete++
		}
	}
	return calls, complete
}

// longCalls returns the complete calls that can repeat an argument many times, and the plain call with a large value in each place.
func (c *Command) longCalls(s style) (out [][]string) {
	repeating, marking := s, s
	repeating.long, repeating.onlyComplete, marking.marksText, marking.onlyComplete = true, true, true, true
	calls, _ := c.callsIn(repeating)
	out = slices.DeleteFunc(calls, func(call []string) bool { return len(call) < manyRepeats })
	if calls, _ = c.callsIn(marking); calls == nil {
		return out
	}
	plain := slices.Clone(calls[0])
	for i := range plain {
		plain[i] = strings.TrimPrefix(plain[i], textMark)
	}
	for i := range plain {
		if plain[i] != calls[0][i] {
			out = append(out, slices.Concat(plain[:i], []string{matrix.Big}, plain[i+1:]))
		}
	}
	return out
}
