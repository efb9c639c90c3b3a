package vocabulary

import (
	"context"
	_ "embed" // the sheets
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// LivePrefix begins the names of the sheets that [Sheets] makes.
const LivePrefix = "matrix/live_"

//go:embed sheets.txt
var sheetsText string

const sheetHeader = `#
# Made from the tables of both builds.

scenario: FR-P2C-007-E027
class:    normal
conf:     native
probe:    end
deadline: 3m
`

// Sheets returns the cases that send the commands and directives which either of two builds lists. The order of the builds does not matter. lacks has the
// features that at least one build lacks. There are no cases if slotdiff does not start both builds itself, or if neither lists its commands.
func Sheets(ctx context.Context, builds [2]oracle.Driver, lacks feature.Set) (cases []*scenario.Case, err error) {
	both, ok := askBoth(ctx, builds)
	if !ok {
		return nil, nil
	}
	kinds := kindsOf(both)
	for _, t := range matrix.Templates(sheetHeader, startOf(both), sheetsText, effectsText, wrongText) {
		for _, v := range variantsOf(t, both, kinds, lacks) {
			c, err := v.sheet(t, kinds)
			if err != nil {
				return nil, fmt.Errorf("making %s from the tables of the servers: %w", t.Name, err)
			}
			for slices.ContainsFunc(cases, func(o *scenario.Case) bool { return o.Path == c.Path }) { // a-b and a_b get the same name
				c.Path = c.Name() + "_" + scenario.Ext
			}
			cases = append(cases, c)
		}
	}
	return cases, nil
}

// namesOf returns the commands that either build lists, sorted.
func namesOf(both [2]tables) []string {
	names := slices.Concat(both[0].catalog.Names(), both[1].catalog.Names())
	slices.Sort(names)
	return slices.Compact(names)
}

// kindsOf returns the sets of rows that the templates refer to, by the name of the set. For example, the step "a row keyed" in a template stands for all
// rows in the set "keyed".
func kindsOf(both [2]tables) map[string][]*matrix.Row {
	kinds := map[string][]*matrix.Row{"text": textRows(both)}
	addWrongKinds(kinds, both)
	for _, name := range namesOf(both) {
		if name == "debug" && kinds["debug"] != nil { // each subcommand has a row of its own
			continue
		}
		kind, r, long := rowsOf(name, both)
		add := func(kind string, r *matrix.Row, wanted bool) {
			if wanted && (r.Calls != nil || r.Held != "") {
				kinds[kind] = append(kinds[kind], r)
			}
		}
		if name == "config|get" {
			held := *r
			held.Calls = heldDefaults(both)
			held.Options = len(held.Calls)
			add("held-default", &held, true)
			for _, directive := range harmless(both) {
				r.Calls = append(r.Calls, []string{"CONFIG", "GET", directive})
			}
		}
		if kind == cmdgen.KindAdmin {
			r.Calls = slices.Concat(long.Calls, r.Calls) // the long calls go first: later calls may take away the slots that they name
			r.Options += long.Options
		}
		add(kind, r, true)
		if kind == cmdgen.KindHeld {
			continue
		}
		add("long-"+kind, long, true)
		add("cursor", r, slices.Contains(r.Calls[0], matrix.Cursor))
		add("cluster-report", r, kind == cmdgen.KindReport && (strings.HasPrefix(name, "cluster|") || name == "role" || name == "info"))
		add("job-report", r, kind == cmdgen.KindReport && strings.Contains(name, "migration"))
		add("keyless-read", r, kind == cmdgen.KindKeyless && !r.Has(matrix.Writes))
		sameType := func(o *matrix.Row) bool { return o.Type == r.Type }
		add("each-type", only(r, 0), kind == cmdgen.KindKeyed && !r.Has(matrix.Writes) && !slices.ContainsFunc(kinds["each-type"], sameType))
		add("removal", only(r, 0), removes.MatchString(name))
		add("write", only(r, 0), kind == cmdgen.KindKeyed && r.Has(matrix.Writes) && !r.Has(matrix.Alone))
	}
	return kinds
}

// rowsOf is [cmdgen.Command.PairRows] with the calls of both builds merged. If the builds put the command in different kinds, only the rows of the kind
// that is sent with more caution are used. care lists the kinds from the least to the most cautious.
func rowsOf(name string, both [2]tables) (kind string, r, long *matrix.Row) {
	care := []string{cmdgen.KindKeyless, cmdgen.KindKeyed, cmdgen.KindReport, cmdgen.KindAdmin, cmdgen.KindExit, cmdgen.KindHeld}
	for _, t := range both {
		if t.catalog.Info(name) == nil {
			continue
		}
		ownKind, own, ownLong := t.catalog.ByName[name].PairRows(t.hints[name])
		switch {
		case r == nil || slices.Index(care, ownKind) > slices.Index(care, kind):
			kind, r, long = ownKind, own, ownLong
		case ownKind == kind:
			r, long = union(r, own), union(long, ownLong)
		}
	}
	return kind, r, long
}

// union returns a row with the calls of both a and b, without duplicates. Swapping a and b does not change the order of the calls.
func union(a, b *matrix.Row) *matrix.Row {
	if slices.CompareFunc(a.Calls, b.Calls, slices.Compare) > 0 {
		a, b = b, a
	}
	out, seen := *a, map[string]bool{}
	out.Calls, out.Traits = nil, a.Traits|b.Traits
	for i, calls := range [][][]string{a.Calls[:a.Options], b.Calls[:b.Options], a.Calls, b.Calls} {
		for _, call := range calls {
			if key := strings.Join(call, "\x01"); !seen[key] {
				seen[key], out.Calls = true, append(out.Calls, call)
			}
		}
		if i == 1 {
			out.Options = len(out.Calls)
		}
	}
	return &out
}

// only returns a copy of r that has only the call at index.
func only(r *matrix.Row, index int) *matrix.Row {
	out := *r
	out.Calls, out.Options = r.Calls[index:index+1], 1
	return &out
}

// variant is one of the sheets that a template stands for.
type variant struct {
	this []*matrix.Row
	// texts has the text that replaces each {{KEY}} in the template. A key that is missing is replaced with nothing.
	texts map[string]string
}

var notInName = lazyre.New(`[^a-z0-9]+`)

func named(name string, this ...*matrix.Row) variant {
	return variant{this: this, texts: map[string]string{"name": notInName.ReplaceAllString(strings.ToLower(name), "_")}}
}

// forPuppets has the features that a server needs for the sheets that start a node among puppets.
const forPuppets = feature.Bus | feature.NodesConf | feature.RedisConf | feature.Replication | feature.PubSub

// ofClients matches the commands whose answers do not depend on the cluster, so that one node is enough.
var ofClients = lazyre.New(`^(CLIENT|COMMANDLOG|LATENCY|MODULE|SCRIPT|SLOWLOG) `)

// variantsOf returns the sheets to generate from a template. There are none if the builds lack what the template tests, such as a command for atomic slot
// migration.
func variantsOf(t matrix.Template, both [2]tables, kinds map[string][]*matrix.Row, lacks feature.Set) (out []variant) {
	family := strings.TrimSuffix(t.Name, "_{{name}}")
	if own, ok := effectVariants(family, both, lacks); ok {
		return own
	}
	if own, ok := wrongVariants(family, both, kinds); ok {
		return own
	}
	switch family {
	case "live_reports":
		groups := map[string][]*matrix.Row{}
		for _, r := range kinds[cmdgen.KindReport] {
			groups[reportGroup(r)] = append(groups[reportGroup(r)], r)
		}
		for _, name := range slices.Sorted(maps.Keys(groups)) {
			out = append(out, named(name, groups[name]...))
		}
	case "live_alone", "live_admin", "live_busy", "live_flushing":
		for _, r := range kinds[cmdgen.KindAdmin] {
			alone := lacks&forPuppets != 0 || ofClients.MatchString(r.Name)
			if alone == (family == "live_alone") && (alone || family == "live_admin" || strings.HasPrefix(r.Name, "CLUSTER ")) {
				out = append(out, named(r.Name, r))
			}
		}
	case "live_exit":
		for _, r := range kinds[cmdgen.KindExit] {
			for i, call := range r.Calls[:r.Options] {
				out = append(out, named(strings.Join(call, " "), only(r, i)))
			}
		}
	case "live_directives":
		out = directiveVariants(both, lacks)
	case "live_bounds":
		out = boundVariants(both)
	case "live_switches":
		out = []variant{named("")}
		out[0].texts["switch each"] = switchEach(both)
	case "live_expired":
		if both[0].keepsExpired && both[1].keepsExpired {
			out = []variant{named("")}
		}
	default:
		out = []variant{named("")}
	}
	own := migrationOf(both)
	if strings.Contains(t.Text, "{{start ") && own == nil {
		return nil
	}
	for _, v := range out {
		v.texts["migrate"] = own.steps()
		if own != nil {
			v.texts["start migration"], v.texts["start transfer"] = own.withPuppet, own.toB
		}
		for _, m := range modesMark.FindAllStringSubmatch(t.Text, -1) {
			v.texts["modes "+m[1]] = modeColumns(m[1], both)
		}
	}
	return out
}

// reportGroup returns the name of the sheet that gets the row of a reporting command, such as INFO. A whole sheet is run again if one of its answers
// varies, so the long answers ("tables") and the answers that may vary ("measures") are kept in sheets of their own.
func reportGroup(r *matrix.Row) string {
	switch container, _, _ := strings.Cut(r.Name, " "); {
	case strings.HasSuffix(r.Name, " HELP"), container == "COMMAND", container == "CONFIG":
		return "tables"
	case r.Has(matrix.Measures | matrix.Varies):
		return "measures"
	}
	return "other"
}

var mark, modesMark = lazyre.New(`\{\{[^}]+\}\}`), lazyre.New(`\{\{modes (\S+)\}\}`)

// modeColumns returns the arguments of a "columns" step. Column A is the given situation, such as "own+resp3+plain". Each further column, up to Z, is the
// same situation after the call that sets one mode of the connection (see [modesOf]). The last columns meet the pairs: they have all modes of CLIENT
// at once, alone and before each other mode.
func modeColumns(situation string, both [2]tables) string {
	modes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(both[0].modes, both[1].modes))))
	var ofClient, others []string
	for _, mode := range modes {
		if strings.HasPrefix(mode, "CLIENT ") {
			ofClient = append(ofClient, mode)
		} else {
			others = append(others, mode)
		}
	}
	if len(ofClient) > 0 {
		all := strings.Join(ofClient, "+after ")
		modes = append(modes, all)
		for _, mode := range others {
			modes = append(modes, all+"+after "+mode)
		}
	}
	words := []string{"A=" + situation}
	for i, mode := range modes[:min(len(modes), 'Z'-'A')] {
		words = append(words, strconv.Quote(fmt.Sprintf("%c=%s+after %s", 'B'+i, situation, mode)))
	}
	return strings.Join(words, " ")
}

func (v variant) sheet(t matrix.Template, kinds map[string][]*matrix.Row) (*scenario.Case, error) {
	text := func(mark string) string { return v.texts[strings.Trim(mark, "{}")] }
	t.Name, t.Text = mark.ReplaceAllStringFunc(t.Name, text), mark.ReplaceAllStringFunc(t.Text, text)
	c, err := t.Sheet(func(kind string) []*matrix.Row {
		if kind == "this" {
			return v.this
		}
		return kinds[kind]
	})
	if err != nil {
		return nil, err
	}
	return c.Reparse() // parsing gives the generated rows their line numbers
}
