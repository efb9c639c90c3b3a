package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/internal/app/linecov"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file finds out which commits two builds were made from.

// baseCommit returns the commit that the reference was built from, or nil if that is not known.
func (s *session) baseCommit(ctx context.Context) (*linecov.Base, error) {
	if s.base == "" {
		return referenceCommit(ctx, s.oracle), nil
	}
	commit, err := linecov.Resolve(ctx, ".", s.base)
	return commit, prefixed("--base "+s.base, err)
}

// workTree returns that of the target, or else the current directory.
func (s *session) workTree(ctx context.Context) string {
	if own := checkoutOf(ctx, s.target); own != nil {
		return own.Root
	}
	return "."
}

// probedBase returns the base of the target's work tree, if the run is to give its changed lines probes without --changed-since.
func (s *session) probedBase(ctx context.Context, base *linecov.Base) *linecov.Base {
	if base == nil || s.command != "run" || !s.gate.New && s.base == "" {
		return nil
	}
	own, err := base.In(ctx, s.workTree(ctx))
	if err != nil || own.IsUnchanged(ctx) { // without a work tree, no line has changed
		return nil
	}
	return own
}

// changeSince returns the diff from a commit to the target's work tree. It is empty if base is nil.
func (s *session) changeSince(ctx context.Context, base *linecov.Base) string {
	if base == nil {
		return ""
	}
	diff, err := base.Diff(ctx, s.workTree(ctx))
	if err != nil {
		s.warn("fuzz swarm cannot favor what has changed since the base commit: " + safetext.Line(err.Error()))
	}
	return diff
}

// spend marks the entries for one change that the reference's commit has, in whichever file. base may be nil.
func (s *session) spend(ctx context.Context, rules *gate.Gate, base *linecov.Base) {
	if base == nil || !s.gate.New {
		rules.Baseline.MadeAgainst("", nil)
		return
	}
	warn := func(err error) {
		if err != nil {
			s.warn("the baselines of the base commit could not be read: " + safetext.Line(err.Error()))
		}
	}
	rules.Baseline.MadeAgainst(base.Commit, func(file string) []byte {
		text, err := base.File(ctx, file)
		warn(err)
		return text
	})
	if len(s.gate.Baselines) > 0 {
		texts, err := base.FilesMatching(ctx, `(ok|new)[^|]* once=[0-9a-f]+`)
		warn(err)
		for _, text := range texts {
			rules.Baseline.MadeAgainst(base.Commit, func(string) []byte { return text })
		}
	}
}

// builds names the sides that were given as commands, unless their versions differ.
func (s *session) builds(ctx context.Context, opened *sides.Sides, base *linecov.Base) (b evidence.Builds) {
	if opened.Oracle == nil || s.control || !s.gate.New && !opened.Oracle.Identity().SameRelease(opened.Target.Identity()) {
		return b
	}
	b.Reference = buildName(s.oracle, base)
	b.Target = buildName(s.target, checkoutOf(ctx, s.target))
	return b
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
