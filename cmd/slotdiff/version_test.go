package main

import (
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
)

func TestVersionText(t *testing.T) {
	platform := " " + runtime.Version() + " " + runtime.GOOS + "/" + runtime.GOARCH
	const rev = "0123456789abcdef"
	for want, info := range map[string]*debug.BuildInfo{
		"devel":  nil,
		"v1.2.0": {Main: debug.Module{Version: "v1.2.0"}},
		"devel (0123456789ab)": {
			Main: debug.Module{Version: "(devel)"}, Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: rev}, {Key: "vcs.modified", Value: "false"}},
		},
		"v1.2.0+dirty (0123456789ab, modified)": {
			Main: debug.Module{Version: "v1.2.0+dirty"}, Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: rev}, {Key: "vcs.modified", Value: "true"}},
		},
	} {
		if got := versionText(info); got != want+platform {
			t.Errorf("%s, want %s%s", got, want, platform)
		}
	}
}

func TestVersionOfTheAction(t *testing.T) {
	sourceVersion = "v9.9.9"
	defer func() { sourceVersion = "" }()
	if got := versionText(&debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}); !strings.HasPrefix(got, "v9.9.9 go") {
		t.Error(got)
	}
}
