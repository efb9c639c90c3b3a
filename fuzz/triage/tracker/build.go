package tracker

import (
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file writes and compares the builds that a record names.

const commitWord, buildWord = ", commit ", ", build "

// Sighting describes a build on a day, as a record has it: with its commit, which may be empty, the id that the server reports, and the
// digest of its program.
func Sighting(id oracle.Identity, commit string, now time.Time) string {
	const digits = 8
	text := now.UTC().Format(time.DateOnly) + ", " + id.Short()
	if commit != "" {
		text += commitWord + commit
	}
	digest := safetext.Prefix(strings.TrimPrefix(id.Digest, "sha256:"), digits)
	if build := strings.Trim(id.BuildID+"/"+digest, "/"); build != "" {
		text += buildWord + build
	}
	return text
}

// isSameBuild compares two texts of [Sighting]. It is false for a server whose builds cannot be told apart.
func isSameBuild(a, b string) bool {
	_, id, _ := strings.Cut(a, buildWord)
	return id != "" && strings.HasSuffix(b, buildWord+id)
}

// isSameProgram is a stricter [isSameBuild]. Some servers report one id for all their builds, so a digest or a commit must agree too.
func isSameProgram(a, b string) bool {
	_, id, _ := strings.Cut(a, buildWord)
	hasDigest := strings.Contains(id, "/")
	_, commitA, hasCommit := strings.Cut(a, commitWord)
	_, commitB, _ := strings.Cut(b, commitWord)
	return isSameBuild(a, b) && (hasDigest || hasCommit && commitA == commitB)
}
