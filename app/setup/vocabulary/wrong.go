package vocabulary

import (
	"context"
	_ "embed" // the sheets
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/oracle"
)

// wrongText continues sheets.txt with the templates of the sheets that send wrong counts (such as numkeys), damaged DUMP payloads and debugging
// commands.
//
//go:embed wrong.txt
var wrongText string

// addWrongKinds adds to kinds the sets of rows that the templates in wrong.txt refer to by name, such as "wrong-count" and "debug".
func addWrongKinds(kinds map[string][]*matrix.Row, both [2]tables) {
	_, kinds["wrong-count"] = countRows(both)
	kinds["debug"] = debugRows(both)
	for _, s := range samples() {
		kinds["checked-"+s.name], kinds["unchecked-"+s.name] = s.rows(both)
	}
}

// wrongVariants returns the sheets to generate from a template in wrong.txt, as [variantsOf] does for other templates. ok is false if the template
// is not in wrong.txt.
func wrongVariants(family string, both [2]tables, kinds map[string][]*matrix.Row) (out []variant, ok bool) {
	switch family {
	case "live_counts":
		if kinds["wrong-count"] != nil {
			out = []variant{named("")}
		}
	case "live_debug":
		if kinds["debug"] != nil {
			out = []variant{named("")}
		}
	case "live_debugger":
		for _, mode := range []string{"SYNC", "YES"} {
			v := named(mode)
			v.texts["mode"] = mode
			if both[0].debugsLua || both[1].debugsLua {
				out = append(out, v)
			}
		}
	case "live_payloads":
		for _, s := range samples() {
			v := named(s.name)
			v.texts["set"] = s.settings()
			if kinds["checked-"+s.name] != nil {
				out = append(out, v)
			}
		}
	default:
		return nil, false
	}
	return out, true
}

// countRows returns a row of calls with wrong counts for each command that takes a count, such as numkeys, in either build. The rows in plain leave
// the node's cluster and connection state as it is, and those in others may change it.
func countRows(both [2]tables) (plain, others []*matrix.Row) {
	for _, name := range namesOf(both) {
		var row *matrix.Row
		isPlain := true
		for _, t := range both {
			if t.catalog.Info(name) == nil {
				continue
			}
			kind, own, _ := t.catalog.ByName[name].PairRows(nil)
			if own.WrongCounts == nil {
				continue
			}
			own.Calls, own.Options = own.WrongCounts, 1
			if isPlain = isPlain && (kind == cmdgen.KindKeyed || kind == cmdgen.KindKeyless); row != nil {
				own = union(row, own)
			}
			row = own
		}
		switch {
		case row == nil:
		case isPlain:
			plain = append(plain, row)
		default:
			others = append(others, row)
		}
	}
	return plain, others
}

// ExtendForTwoBuilds is [Extend], and also gives the recorded sheets rows with wrong counts, such as numkeys. A node reads the count of keys to route
// a call, whatever the state of the slot and the connection.
func ExtendForTwoBuilds(ctx context.Context, reference, target oracle.Driver, cases []*scenario.Case) []*scenario.Case {
	cases = Extend(ctx, reference, target, cases)
	if !startsBoth([2]oracle.Driver{reference, target}) || !slices.ContainsFunc(cases, endsInRow) {
		return cases
	}
	counts, _ := countRows([2]tables{ask(ctx, reference, withCatalog), ask(ctx, target, withCatalog)})
	for i, c := range cases { // Extend has made this slice
		if endsInRow(c) && !matrix.HasUnsafe(c) {
			cases[i] = matrix.Extend(c, counts)
		}
	}
	return cases
}
