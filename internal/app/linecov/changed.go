package linecov

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
)

// Base is a commit that a work tree is compared with.
type Base struct {
	Root, Commit string
}

// Root returns the top of the git work tree that dir is in.
func Root(ctx context.Context, dir string) (string, error) {
	out, err := output(ctx, dir, "git", "rev-parse", "--show-toplevel")
	return strings.TrimSpace(string(out)), err
}

// Resolve finds a revision in the repository that dir is in.
func Resolve(ctx context.Context, dir, revision string) (*Base, error) {
	root, err := Root(ctx, dir)
	if err != nil {
		return nil, fmt.Errorf("%w; run slotdiff in the repository of the server", err)
	}
	out, err := output(ctx, root, "git", "rev-parse", "--verify", "--quiet", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("%s has no such revision; a shallow clone must fetch it first", root)
	}
	return &Base{root, strings.TrimSpace(string(out))}, nil
}

// Changes compares the work tree with the commit, and says which of the changed lines did not run. built is when the server was built.
func (b *Base) Changes(ctx context.Context, p Profile, built time.Time) (*evidence.Changes, error) {
	files, kinds := map[string]*File{}, map[string]bool{}
	for file, f := range p {
		if name, below := relative(b.Root, file); below {
			files[name], kinds[path.Ext(name)] = f, true
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("none of the server's %d source files is in %s; run slotdiff where the server was built", len(p), b.Root)
	}
	changed, err := b.names(ctx, "diff", "--name-only", "-z", "--no-renames", "--diff-filter=d", b.Commit, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := b.names(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	c := &evidence.Changes{Since: b.Commit}
	for _, name := range slices.Sorted(slices.Values(slices.Concat(changed, untracked))) {
		f := files[name]
		if f == nil {
			if kinds[path.Ext(name)] && !strings.HasSuffix(name, "_test.go") {
				c.Unmeasured = append(c.Unmeasured, name)
			}
			continue
		}
		if info, err := os.Stat(filepath.Join(b.Root, name)); err == nil && info.ModTime().After(built) {
			c.Stale = append(c.Stale, name)
		}
		numbers := f.Numbers()
		if !slices.Contains(untracked, name) {
			if numbers, err = b.changedLines(ctx, name); err != nil {
				return nil, err
			}
		}
		addLines(c, name, f, numbers)
	}
	return c, nil
}

func addLines(c *evidence.Changes, name string, f *File, numbers []int) {
	for _, n := range numbers {
		line := f.Lines[n]
		if line == nil {
			continue
		}
		if c.Lines++; line.Count > 0 {
			continue
		}
		if last := len(c.Gaps) - 1; last < 0 || c.Gaps[last].File != name || c.Gaps[last].Function != line.Function {
			c.Gaps = append(c.Gaps, evidence.Gap{File: name, Function: line.Function})
		}
		gap := &c.Gaps[len(c.Gaps)-1]
		gap.Lines = append(gap.Lines, n)
	}
}

// names runs a command of git that lists files.
func (b *Base) names(ctx context.Context, args ...string) ([]string, error) {
	out, err := output(ctx, b.Root, "git", args...)
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), err
}

var hunk = regexp.MustCompile(`(?m)^@@ -\S+ \+(\d+)(?:,(\d+))? @@`)

// changedLines returns the lines of a file that are new or altered.
func (b *Base) changedLines(ctx context.Context, name string) (numbers []int, err error) {
	out, err := output(ctx, b.Root, "git", "--literal-pathspecs", "diff", "--unified=0", "--inter-hunk-context=0", "--text", "--no-color",
		"--no-ext-diff", "--no-textconv", b.Commit, "--", name)
	for _, m := range hunk.FindAllStringSubmatch(string(out), -1) {
		first, _ := strconv.Atoi(m[1]) // it is all digits
		length, err := strconv.Atoi(m[2])
		if err != nil {
			length = 1 // git leaves that out
		}
		for i := range length {
			numbers = append(numbers, first+i)
		}
	}
	return numbers, err
}
