package main

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// sourceVersion is set with -ldflags -X by a build from sources without their history, such as that of the GitHub Action.
var sourceVersion string

// versionText says which source this program was built from, by which Go and for which platform:
// "v1.2.0 (0123456789ab) go1.26.0 linux/amd64". The commit is that of a build in a repository; a module has a version alone.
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
