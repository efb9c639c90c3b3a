package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
)

// The workflow publishes every file of a release, but none if one does not match its checksum.
func TestReleaseWorkflowPublishesWhatWasBuilt(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var workflow struct {
		Jobs map[string]struct{ Steps []actionStep }
	}
	recipe(t, "../../.github/workflows/release.yml", &workflow)
	steps := workflow.Jobs["publish"].Steps
	publish := steps[slices.IndexFunc(steps, func(s actionStep) bool { return s.Run != "" })].Run
	const (
		download = "touch slotdiff-linux-amd64 slotnode-linux-amd64; sha256sum slot* >SHA256SUMS\n"
		want     = "gh release create v1.2.3 slotdiff-linux-amd64 slotnode-linux-amd64 SHA256SUMS --repo a/b --verify-tag"
	)
	for damage, published := range map[string]bool{"": true, "echo x >slotnode-linux-amd64\n": false} {
		w := newWorkspace(t, "GITHUB_REF_NAME=v1.2.3", "GITHUB_REPOSITORY=a/b")
		w.write(t, ".bin/gh", "#!/bin/sh\necho gh \"$@\"\n")
		if code, out := w.run(t, "bash", download+damage+publish); (code == 0) != published || strings.Contains(out, want) != published {
			t.Errorf("after %q: exit code %d\n%s", damage, code, out)
		}
	}
}
