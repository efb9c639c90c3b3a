package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/provision"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// recommendReference returns advice on which --oracle suits a server, and the flags for "slotdiff run" that follow the advice. A server is taken for a
// fork if it reports a known product's name, and has the cluster bus, nodes.conf and the administrative CLUSTER commands.
func recommendReference(id oracle.Identity, lacks feature.Set) (advice string, flags []string) {
	if id.How == oracle.Bundled {
		return "", nil
	}
	if slices.Contains(references.Products(), id.Product) && lacks&(feature.Bus|feature.NodesConf|feature.Admin) == 0 {
		return recommendForFork(id)
	}
	advice = "Reference: --oracle recorded:any accepts the answers of any real server."
	claimed := oracle.Identity{Product: oracle.BaselineProduct, Version: id.RedisVersion}
	if id.Product == oracle.BaselineProduct {
		claimed.Version = cmp.Or(claimed.Version, id.Version)
	}
	if spec := specOf(claimed); spec != "" && claimed.AtLeast(7, 0) { // most cases need commands of Redis 7
		advice += " To hold it to the version that it claims, use --oracle " + spec + "."
	}
	return advice, []string{"--oracle", "recorded:any"}
}

func recommendForFork(id oracle.Identity) (advice string, flags []string) {
	advice = `Reference: compare a fork with its own last release, as --oracle "cmd:./last-release"`
	spec := specOf(id)
	if spec == "" {
		return advice + ". Its version names no release that slotdiff knows; --oracle recorded:any accepts the answers of any real server.",
			[]string{"--oracle", "recorded:any"}
	}
	flags = []string{"--oracle", spec}
	if !strings.HasPrefix(spec, "recorded:") {
		flags = append(flags, "--new")
	}
	return advice + ", or with the one that it came from: --oracle " + spec + ".", flags
}

// specOf returns the value of --oracle for the release that a server claims to be. It prefers the built-in recorded answers of that release series to a
// live server, except for the series that the cases were recorded from. It returns "" if no such release is known, as for a development build, which calls
// itself 255.255.255.
func specOf(id oracle.Identity) string {
	if id.SameSeries(oracle.RecordedRelease()) {
		return liveSpecOf(id)
	}
	for _, name := range witness.BuiltIn() {
		if id.SameSeries(oracle.ParseShort(strings.Replace(name, "-", " ", 1))) {
			return "recorded:" + name
		}
	}
	return liveSpecOf(id)
}

// versionNumbers captures the series and the patch number of a version, without a suffix such as "-fork.2".
var versionNumbers = lazyre.New(`^(\d+\.\d+)(\.\d+)?`)

// liveSpecOf returns PRODUCT@VERSION for a release in the server's series, such as 8.6, or "" if the series is unknown. A version above the one that
// package provision pins for the series may not exist, so it is replaced with the pinned one.
func liveSpecOf(id oracle.Identity) string {
	m := versionNumbers.FindStringSubmatch(id.Version)
	if m == nil {
		return ""
	}
	version, series, patch := m[0], m[1], m[2]
	pinned, err := provision.Pin(provision.Want{Product: id.Product, Version: series})
	if err != nil {
		return ""
	}
	if patch == "" || oracle.CompareVersions(version, pinned.Version) > 0 {
		version = pinned.Version
	}
	return id.Product + "@" + version
}
