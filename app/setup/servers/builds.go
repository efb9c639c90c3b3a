package servers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file finds out which commits two builds were made from.

// BaseCommit returns the commit that the reference was built from, or nil if that is not known.
func (f Flags) BaseCommit(ctx context.Context) (*linecov.Base, error) {
	if f.Base == "" {
		return referenceCommit(ctx, f.Oracle), nil
	}
	commit, err := linecov.Resolve(ctx, ".", f.Base)
	return commit, exit.Prefixed("--base "+f.Base, err)
}

// WorkTree returns the checkout that holds the target, or else the current directory.
func (f Flags) WorkTree(ctx context.Context) string {
	if own := checkoutOf(ctx, f.Target); own != nil {
		return own.Root
	}
	return "."
}

// ChangeSince returns the diff from base to the target's work tree. The diff is empty if base is nil, or if git fails, in which case warn is called.
func (f Flags) ChangeSince(ctx context.Context, base *linecov.Base, warn func(string)) string {
	if base == nil {
		return ""
	}
	diff, err := base.Diff(ctx, f.WorkTree(ctx))
	if err != nil {
		warn("the run cannot favor what has changed since the base commit: " + safetext.Line(err.Error()))
	}
	return diff
}

// Builds returns names for the two sides, made from their commands and commits, so that a report can tell two builds apart. The names are empty if
// the versions of the sides already differ, in a control, and without a live reference. base is the reference's commit, and may be nil.
func (f Flags) Builds(ctx context.Context, suite *gate.Suite, base *linecov.Base) evidence.Builds {
	kind := suite.ReferenceKind()
	if f.Control || !kind.IsLive() || kind == refkind.Trusted && !suite.Oracle.Identity().SameRelease(suite.Target.Identity()) {
		return evidence.Builds{}
	}
	return evidence.Builds{Reference: buildName(f.Oracle, base), Target: buildName(f.Target, checkoutOf(ctx, f.Target))}
}

// commandOf returns the words of the command in a spec such as "cmd:./my-server". It returns nil for any other kind of spec.
func commandOf(spec string) []string {
	parsed, _ := oracle.ParseSpec(spec) // the flags have been checked
	if parsed.Kind != oracle.SpecCmd {
		return nil
	}
	return parsed.Command
}

// buildName returns the first words of a server's command and the commit, as in "./my-server at 1a2b3c4d5". commit may be nil. The name is empty if
// spec is not a cmd: spec.
func buildName(spec string, commit *linecov.Base) string {
	const maxWords = 3
	words := commandOf(spec)
	if at := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") || strings.Contains(w, "{") }); at > 0 {
		words = words[:at]
	}
	name := strings.Join(words[:min(maxWords, len(words))], " ")
	if name != "" && commit != nil {
		name += fmt.Sprintf(" at %.9s", commit.Commit)
	}
	return name
}

// checkoutOf returns the commit of the checkout that holds a server's program. The result is nil unless that checkout is of the same project as the
// current directory.
func checkoutOf(ctx context.Context, spec string) *linecov.Base {
	words := commandOf(spec)
	if len(words) == 0 || !strings.Contains(words[0], "/") {
		return nil
	}
	head, err := linecov.Resolve(ctx, filepath.Dir(words[0]), "HEAD")
	if err != nil || !head.BelongsTo(ctx, ".") {
		return nil
	}
	return head
}

// referenceCommit is [checkoutOf] for the reference. It returns nil if the reference's program lies in the current checkout, whose HEAD is the
// target's commit, not the reference's.
func referenceCommit(ctx context.Context, spec string) *linecov.Base {
	commit := checkoutOf(ctx, spec)
	if root, _ := linecov.Root(ctx, "."); commit == nil || commit.Root == root {
		return nil
	}
	return commit
}

// reportedCommit matches the commit in a field of INFO such as redis_git_sha1. It does not match the zeros that a server reports if it was built
// outside a checkout.
var reportedCommit = lazyre.New(`_git_sha1:(0*[1-9a-f][0-9a-f]*)`)

// TargetCommit returns the commit that the target reports in INFO, or else the HEAD of the checkout that holds the target's program. It returns "" if
// there is neither.
func (f Flags) TargetCommit(ctx context.Context, target oracle.Driver) string {
	if m := reportedCommit.FindStringSubmatch(serverInfo(ctx, target)); m != nil {
		return m[1]
	}
	if head := checkoutOf(ctx, f.Target); head != nil {
		return fmt.Sprintf("%.9s", head.Commit)
	}
	return ""
}

// serverInfo starts a node, and returns its reply to INFO server. It returns "" on any error, and leaves it to the fuzzers to report a broken server.
func serverInfo(ctx context.Context, d oracle.Driver) string {
	const patience = 5 * time.Second
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe"})
	if err != nil {
		return ""
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports a node that is left over
	conn, err := client.Dial(ctx, n.Addr(), patience)
	if err != nil {
		return ""
	}
	defer conn.Close()
	reply, _ := conn.Do("INFO", "server")
	return string(reply.Str)
}
