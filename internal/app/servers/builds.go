package servers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/app/exit"
	"github.com/slotdiff/slotdiff/internal/app/linecov"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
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

// ChangeSince returns the diff from a commit to the target's work tree. It is empty if base is nil, or after a warning.
func (f Flags) ChangeSince(ctx context.Context, base *linecov.Base, warn func(string)) string {
	if base == nil {
		return ""
	}
	diff, err := base.Diff(ctx, f.WorkTree(ctx))
	if err != nil {
		warn("fuzz swarm cannot favor what has changed since the base commit: " + safetext.Line(err.Error()))
	}
	return diff
}

// Builds names the sides that were given as commands, unless their versions tell them apart. base may be nil.
func (f Flags) Builds(ctx context.Context, suite *gate.Suite, base *linecov.Base) evidence.Builds {
	kind := suite.ReferenceKind()
	if f.Control || !kind.IsLive() || kind == refkind.Trusted && !suite.Oracle.Identity().SameRelease(suite.Target.Identity()) {
		return evidence.Builds{}
	}
	return evidence.Builds{Reference: buildName(f.Oracle, base), Target: buildName(f.Target, checkoutOf(ctx, f.Target))}
}

// commandOf returns the words of a cmd: server, and nil for any other.
func commandOf(spec string) []string {
	parsed, _ := oracle.ParseSpec(spec) // the flags have been checked
	if parsed.Kind != oracle.SpecCmd {
		return nil
	}
	return parsed.Command
}

// buildName is the beginning of a server's command with its commit, which may be nil. It is empty if the server is no command.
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

// checkoutOf returns the commit of the checkout that holds a server's program. It is nil unless that is of the current project.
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

// referenceCommit is [checkoutOf] for the reference. One that lies in the current checkout was not built from it.
func referenceCommit(ctx context.Context, spec string) *linecov.Base {
	commit := checkoutOf(ctx, spec)
	if root, _ := linecov.Root(ctx, "."); commit == nil || commit.Root == root {
		return nil
	}
	return commit
}

// reportedCommit matches the field of INFO. A server that was built outside a checkout has only zeros there.
var reportedCommit = lazyre.New(`_git_sha1:(0*[1-9a-f][0-9a-f]*)`)

// TargetCommit returns the commit that the target reports, or else that of the checkout which holds its program. It may be empty.
func (f Flags) TargetCommit(ctx context.Context, target oracle.Driver) string {
	if m := reportedCommit.FindStringSubmatch(serverInfo(ctx, target)); m != nil {
		return m[1]
	}
	if head := checkoutOf(ctx, f.Target); head != nil {
		return fmt.Sprintf("%.9s", head.Commit)
	}
	return ""
}

// serverInfo is empty if a server does not answer INFO. The fuzzers report that.
func serverInfo(ctx context.Context, d oracle.Driver) string {
	const patience = 5 * time.Second
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe"})
	if err != nil {
		return ""
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports what is left
	conn, err := client.Dial(ctx, n.Addr(), patience)
	if err != nil {
		return ""
	}
	defer conn.Close()
	reply, _ := conn.Do("INFO", "server")
	return string(reply.Str)
}
