package vocabulary

import (
	_ "embed" // the sheets
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// effectsText continues sheets.txt with the sheets about what a node counts and stores.
//
//go:embed effects.txt
var effectsText string

// effectVariants returns the sheets to generate from a template in effects.txt, as [variantsOf] does for other templates. ok is false if the template is
// not in effects.txt.
func effectVariants(family string, both [2]tables, lacks feature.Set) (out []variant, ok bool) {
	switch family {
	case "live_reports_defaults":
		out = []variant{named("")}
	case "live_used":
		return []variant{{}}, true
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
	return out, out != nil
}

var stepOfB = lazyre.New(`(?m)^b .*\n----\n\n`)

// stores are the ways in which a node persists its data: an RDB file or an append-only file. files has the node's settings and extra files, and snapshot
// is the command that writes the data. The RDB variant has no ACL file, so its users are saved in the configuration file.
var stores = []struct{ name, files, snapshot string }{
	{"rdb", "", "SAVE"},
	{"aof", "appendonly=yes appendfsync=no aof-use-rdb-preamble=no aclfile=users.acl\nfile users.acl\nuser old on nopass +ping", "BGREWRITEAOF"},
}

// directions returns two variants of a sheet in which data passes from one build to the other. In "upgrade", the node that has the data first runs the
// reference's build. In "downgrade", the node that receives the data does.
func directions(suffix string) []variant {
	up, down := named("upgrade"+suffix), named("downgrade"+suffix)
	up.texts["first"], down.texts["second"] = "make=oracle", "make=oracle"
	return []variant{up, down}
}

// statistics matches the directives that switch statistics on, such as latency-tracking. threshold matches the directives that set the size above which a
// command is logged, such as commandlog-reply-larger-than.
var statistics, threshold = lazyre.New(`(^|-)(stats|statistics|tracking)(-enabled)?$`), lazyre.New(`-larger-than$`)

// meters returns the steps that switch on the statistics and the logs of large commands. It sets only directives that both builds have.
func meters(both [2]tables) (steps string) {
	for _, name := range harmless(both) {
		switch {
		case !both[0].directives.names[name] || !both[1].directives.names[name]:
		case statistics.MatchString(name):
			steps += fmt.Sprintf("a CONFIG SET %s yes\n----\n\n", name)
		case threshold.MatchString(name): // the threshold is high enough that the harness's own queries are not logged
			steps += fmt.Sprintf("a CONFIG SET %s 65536\n----\n\n", name)
		}
	}
	return steps
}

// removes matches the commands that take a whole key away.
var removes = lazyre.New(`^(del|unlink|getdel|rename|set|expireat|[sz](union|inter)store)$`)

// heldDefaults returns a CONFIG GET call for each directive that is not safe to set (see [harmless]), so that at least its default is compared. It leaves
// out the directives whose value has the node's port or directory, because the driver chooses those for each node.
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
