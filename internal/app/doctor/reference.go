package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// recommendReference says which --oracle suits a server, and returns the flags of run for it. A server that has a real server's name, bus
// and state file is taken for a fork.
func recommendReference(id oracle.Identity, lacks feature.Set) (advice string, flags []string) {
	if id.How == oracle.Bundled {
		return "", nil
	}
	if slices.Contains(oracle.Products(), id.Product) && lacks&(feature.Bus|feature.NodesConf|feature.Admin) == 0 {
		flags = []string{"--oracle", specOf(id)}
		if !strings.HasPrefix(specOf(id), "recorded:") {
			flags = append(flags, "--new")
		}
		return "Reference: compare a fork with its own last release, as --oracle \"cmd:./last-release\", or with the one that it came from: " +
			"--oracle " + specOf(id) + ".", flags
	}
	advice = "Reference: --oracle recorded:any accepts the answers of any real server."
	claimed := oracle.Identity{Product: oracle.BaselineProduct, Version: id.RedisVersion}
	if id.Product == oracle.BaselineProduct {
		claimed.Version = cmp.Or(claimed.Version, id.Version)
	}
	if claimed.AtLeast(7, 0) { // most cases need commands of Redis 7
		advice += " To hold it to the version that it claims, use --oracle " + specOf(claimed) + "."
	}
	return advice, []string{"--oracle", "recorded:any"}
}

// specOf returns the value of --oracle for a release: its recorded answers if there are any.
func specOf(id oracle.Identity) string {
	if id.SameSeries(oracle.RecordedRelease()) {
		return id.Product + "@" + id.Version
	}
	for _, name := range witness.BuiltIn() {
		if id.SameSeries(oracle.ParseShort(strings.Replace(name, "-", " ", 1))) {
			return "recorded:" + name
		}
	}
	return id.Product + "@" + id.Version
}
