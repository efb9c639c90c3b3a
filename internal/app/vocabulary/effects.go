package vocabulary

import (
	_ "embed" // the sheets
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
)

// effectsText continues sheets.txt with the sheets about what a node counts and stores.
//
//go:embed effects.txt
var effectsText string

// effectsFormat is the first format of baselines that has them.
const effectsFormat = 5

// effectVariants is [variantsOf] for a template of effects.txt. ok is false for any other.
func effectVariants(family string, both [2]tables, lacks feature.Set) (out []variant, ok bool) {
	switch family {
	case "live_reports_defaults":
		out = []variant{named("")}
	case "live_used":
		return []variant{{since: usedFormat}}, true
	case "live_meters":
		out = []variant{named("")}
		out[0].texts["meters"] = meters(both)
	case "live_removals":
		out = directiveVariants(both, lacks)[:mixtures]
		for _, v := range out {
			v.texts["set"] = stepOfB.ReplaceAllString(v.texts["set"], "")
		}
	case "live_replica":
		out = directions("")
	case "live_files":
		for _, s := range stores {
			for _, v := range directions(" " + s.name) {
				v.texts["files"], v.texts["snapshot"] = s.files, s.snapshot
				out = append(out, v)
			}
		}
	}
	for i := range out {
		out[i].since = effectsFormat
	}
	return out, out != nil
}

var stepOfB = lazyre.New(`(?m)^b .*\n----\n\n`)

// stores are the ways in which a node keeps its data. Without an ACL file, the users are in the configuration.
var stores = []struct{ name, files, snapshot string }{
	{"rdb", "", "SAVE"},
	{"aof", "appendonly=yes appendfsync=no aof-use-rdb-preamble=no aclfile=users.acl\nfile users.acl\nuser old on nopass +ping", "BGREWRITEAOF"},
}

// directions returns a sheet in which the reference's build has the data first, and one in which it gets them.
func directions(suffix string) []variant {
	up, down := named("upgrade"+suffix), named("downgrade"+suffix)
	up.texts["first"], down.texts["second"] = "make=oracle", "make=oracle"
	return []variant{up, down}
}

// These match the directives that switch statistics on, and those above whose size a command is logged.
var statistics, threshold = lazyre.New(`(^|-)(stats|statistics|tracking)(-enabled)?$`), lazyre.New(`-larger-than$`)

// meters returns the steps that set those which both builds have.
func meters(both [2]tables) (steps string) {
	for _, name := range harmless(both) {
		switch {
		case !both[0].directives.names[name] || !both[1].directives.names[name]:
		case statistics.MatchString(name):
			steps += fmt.Sprintf("a CONFIG SET %s yes\n----\n\n", name)
		case threshold.MatchString(name): // above the replies to the harness's own queries
			steps += fmt.Sprintf("a CONFIG SET %s 65536\n----\n\n", name)
		}
	}
	return steps
}

// removes matches the commands that take a whole key away.
var removes = lazyre.New(`^(del|unlink|getdel|rename|set|expireat|[sz](union|inter)store)$`)

// heldDefaults returns the calls that read the directives which are not [harmless]. It leaves out those in which the driver has put the
// node's port or directory.
func heldDefaults(both [2]tables) (calls [][]string) {
	placed := map[string]bool{}
	for _, t := range both {
		values := members(t.directives.reply)
		for name, v := range values {
			dir := string(values["dir"].Str)
			placed[name] = placed[name] || dir != "" && strings.Contains(string(v.Str), dir) ||
				slices.Contains([]string{"port", "tls-port", "cluster-port"}, name) && string(v.Str) != "0"
		}
	}
	for _, name := range slices.Sorted(maps.Keys(placed)) {
		if !placed[name] && plainName.MatchString(name) && matrix.Directive(name).Held != "" {
			calls = append(calls, []string{"CONFIG", "GET", name})
		}
	}
	return calls
}
