package linecov

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// This file reads a commit, which may be in another clone than the current one.

// File returns a file of the current work tree as the commit has it. It returns nil and no error if the commit has no such file, or if
// the file is in no work tree.
func (b *Base) File(ctx context.Context, name string) ([]byte, error) {
	path, inTree := pathInWorkTree(ctx, name)
	if !inTree {
		return nil, ctx.Err()
	}
	listed, err := b.names(ctx, "--literal-pathspecs", "ls-tree", "-z", "--name-only", b.Commit, "--", path)
	if err != nil || len(listed) == 0 {
		return nil, err
	}
	return output(ctx, b.Root, "git", "show", b.Commit+":"+path)
}

// pathInWorkTree returns the path of a file from the top of its work tree, if git finds one.
func pathInWorkTree(ctx context.Context, name string) (path string, ok bool) {
	dir, err := output(ctx, filepath.Dir(name), "git", "rev-parse", "--show-prefix")
	return strings.TrimSuffix(string(dir), "\n") + filepath.Base(name), err == nil
}

// FilesMatching returns the commit's text files in which a line matches an extended regular expression.
func (b *Base) FilesMatching(ctx context.Context, pattern string) (texts [][]byte, err error) {
	const noMatch = 1 // the exit code of git grep, which is then silent
	names, err := b.names(ctx, "grep", "-zlIE", "--no-color", "-e", pattern, b.Commit, "--")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == noMatch {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		text, err := output(ctx, b.Root, "git", "show", name)
		if err != nil {
			return texts, err
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// BelongsTo reports whether the commit belongs to the project that is checked out in dir. A shallow clone may lack the commit, so it is enough if the
// clone's HEAD has the commit as a parent, or if both clones have the same origin.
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

// In returns a Base that compares the work tree that dir is in with the same commit. That work tree may be a shallow clone which lacks the commit, so git
// is given the objects of b's repository too.
func (b *Base) In(ctx context.Context, dir string) (*Base, error) {
	out, err := output(ctx, b.Root, "git", "rev-parse", "--git-path", "objects")
	if err != nil {
		return nil, err
	}
	objects := strings.TrimSuffix(string(out), "\n")
	if !filepath.IsAbs(objects) {
		objects = filepath.Join(b.Root, objects)
	}
	root, err := Root(ctx, dir)
	return &Base{root, b.Commit, []string{"GIT_ALTERNATE_OBJECT_DIRECTORIES=" + strconv.Quote(objects)}}, err
}

// Diff returns the changes from the commit to the tracked files of the work tree that dir is in.
func (b *Base) Diff(ctx context.Context, dir string) (string, error) {
	own, err := b.In(ctx, dir)
	if err != nil {
		return "", err
	}
	out, err := outputWith(ctx, own.env, dir, "git", "diff", "--no-color", "--no-ext-diff", "--no-textconv", "--find-renames", b.Commit, "--")
	return string(out), err
}
