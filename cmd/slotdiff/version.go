package main

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// sourceVersion is the version of a build from sources that have no git history, as in the GitHub Action. Such a build sets it with -ldflags -X.
var sourceVersion string

// versionText says which source this program was built from, by which Go and for which platform: "v1.2.0 (0123456789ab) go1.27.0 linux/amd64". Only a
// build in a git repository has the commit; an installed module has just its version.
func versionText(info *debug.BuildInfo) string {
	version, commit := cmp.Or(sourceVersion, "devel"), ""
	if info != nil {
		if v := info.Main.Version; v != "" && v != "(devel)" {
			version = v
		}
		settings := map[string]string{}
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}
		if rev := settings["vcs.revision"]; rev != "" {
			commit = " (" + rev[:min(12, len(rev))]
			if settings["vcs.modified"] == "true" {
				commit += ", modified"
			}
			commit += ")"
		}
	}
	return fmt.Sprintf("%s%s %s %s/%s", version, commit, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
