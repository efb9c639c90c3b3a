package linecov

import (
	"context"
	"path/filepath"
	"strings"
)

// This file reads a commit, which may be in another clone than the current one.

// Read returns a file of the current work tree as the commit has it, or nil if it has none.
func (b *Base) Read(ctx context.Context, name string) []byte {
	dir, err := output(ctx, filepath.Dir(name), "git", "rev-parse", "--show-prefix")
	if err != nil {
		return nil
	}
	text, _ := output(ctx, b.Root, "git", "show", b.Commit+":"+strings.TrimSuffix(string(dir), "\n")+filepath.Base(name))
	return text
}

// ReadMatching returns the commit's text files in which a line matches an extended regular expression.
func (b *Base) ReadMatching(ctx context.Context, pattern string) (texts [][]byte) {
	names, _ := output(ctx, b.Root, "git", "grep", "-zlIE", "--no-color", "-e", pattern, b.Commit, "--") // it fails if none does
	for name := range strings.FieldsFuncSeq(string(names), func(r rune) bool { return r == 0 }) {
		if text, err := output(ctx, b.Root, "git", "show", name); err == nil {
			texts = append(texts, text)
		}
	}
	return texts
}

// BelongsTo reports whether the commit is of the project that is checked out in dir. A shallow clone may lack the commit, and still name it
// as a parent or have the same origin.
func (b *Base) BelongsTo(ctx context.Context, dir string) bool {
	if _, err := Resolve(ctx, dir, b.Commit); err == nil {
		return true
	}
	origin := func(dir string) string {
		url, _ := output(ctx, dir, "git", "remote", "get-url", "origin") // it may have none
		return strings.TrimSuffix(strings.TrimSpace(string(url)), ".git")
	}
	head, _ := output(ctx, dir, "git", "cat-file", "commit", "HEAD") // dir may be in no repository
	ours := origin(dir)
	return strings.Contains(string(head), "\nparent "+b.Commit+"\n") || ours != "" && ours == origin(b.Root)
}
