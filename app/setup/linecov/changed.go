package linecov

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
)

// Base is a commit that a work tree is compared with.
type Base struct {
	Root, Commit string
	// env has the environment variables with which git finds the commit, if the commit is in another clone.
	env []string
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
	return &Base{Root: root, Commit: strings.TrimSpace(string(out))}, nil
}

// IsUnchanged reports whether the work tree is known to have no changes against the commit.
func (b *Base) IsUnchanged(ctx context.Context) bool {
	changes, err := b.changedFiles(ctx)
	return err == nil && len(changes) == 0
}

// comparison is the state of [Base.Changes].
type comparison struct {
	evidence.Changes
	root  string
	files map[string]*File // by their paths below root
	kinds map[string]bool  // the extensions of source files
	built time.Time
	// places has the changed lines, and a line beside each piece of deleted code.
	places []Place
}

// Place is a line in a function. File is its path from the top of the repository.
type Place struct {
	File     string
	Line     int
	Function string
}

// Places returns the lines of p that stand for the changes since the commit, whether they have run or not.
func (b *Base) Places(ctx context.Context, p Profile) ([]Place, error) {
	c, err := b.compare(ctx, p, time.Now())
	if err != nil {
		return nil, err
	}
	return c.places, nil
}

// Ran returns those of some places that have run according to p.
func (b *Base) Ran(p Profile, places []Place) []Place {
	files := b.filesOf(p)
	return slices.DeleteFunc(slices.Clone(places), func(at Place) bool {
		f := files[at.File]
		return f == nil || f.Lines[at.Line] == nil || f.Lines[at.Line].Count == 0
	})
}

// filesOf returns the files of p that are in the work tree, by their paths from its top.
func (b *Base) filesOf(p Profile) map[string]*File {
	files := map[string]*File{}
	for file, f := range p {
		if name, below := Relative(b.Root, file); below {
			files[name] = f
		}
	}
	return files
}

// ChangedFiles returns the paths of the files that differ from the commit, from the top of the repository.
func (b *Base) ChangedFiles(ctx context.Context) (names []string, _ error) {
	changes, err := b.changedFiles(ctx)
	for _, ch := range changes {
		names = append(names, ch.name)
	}
	return names, err
}

// Changes compares the work tree with the commit, and says which of the changed lines did not run. built is when the server was built.
func (b *Base) Changes(ctx context.Context, p Profile, built time.Time) (*evidence.Changes, error) {
	c, err := b.compare(ctx, p, built)
	if err != nil {
		return nil, err
	}
	return &c.Changes, nil
}

func (b *Base) compare(ctx context.Context, p Profile, built time.Time) (*comparison, error) {
	c := &comparison{Since: b.Commit, root: b.Root, files: b.filesOf(p), kinds: map[string]bool{".h": true}, built: built}
	for name := range c.files {
		c.kinds[path.Ext(name)] = true
	}
	if len(c.files) == 0 {
		return nil, fmt.Errorf("none of the server's %d source files is in %s; run slotdiff where the server was built", len(p), b.Root)
	}
	changes, err := b.changedFiles(ctx)
	if err != nil {
		return nil, err
	}
	return c, c.add(ctx, b, "", changes)
}

// add adds the changes of the repository, or of the submodule in the folder dir.
func (c *comparison) add(ctx context.Context, b *Base, dir string, changes []change) error {
	for _, ch := range changes {
		name := path.Join(dir, ch.name)
		file, f := filepath.Join(c.root, name), c.files[name]
		if ch.submodule {
			sub := &Base{Root: file, Commit: ch.commit}
			_, absent := os.Stat(filepath.Join(file, ".git")) // without .git, git would use the outer repository
			if inner, err := sub.changedFiles(ctx); absent != nil || err != nil {
				c.Uncompared = append(c.Uncompared, name)
			} else if err := c.add(ctx, sub, name, inner); err != nil {
				return err
			}
			continue
		}
		text, err := os.ReadFile(file)
		if f == nil || err != nil {
			if c.kinds[path.Ext(name)] && !strings.HasSuffix(name, "_test.go") {
				c.Unmeasured = append(c.Unmeasured, name)
			}
			continue
		}
		if info, err := os.Stat(file); err == nil && info.ModTime().After(c.built) {
			c.Stale = append(c.Stale, name)
		}
		if ch.old == "" {
			c.addEdits(name, f, edits{counted: f.Numbers()})
			continue
		}
		diff, err := outputWith(ctx, b.env, b.Root, "git", "--literal-pathspecs", "diff", "--unified=0", "--inter-hunk-context=0", "--text", "--no-color",
			"--no-ext-diff", "--no-textconv", "--find-renames", b.Commit, "--", ch.old, ch.name)
		if err != nil {
			return err
		}
		c.addEdits(name, f, source{f, strings.Split("\n"+string(text), "\n")}.changedLines(string(diff)))
	}
	return nil
}

func (c *comparison) addEdits(name string, f *File, e edits) {
	addLines(&c.Changes, name, f, e.counted)
	for _, n := range ascending(slices.Concat(e.counted, e.besideDeleted)) {
		c.places = append(c.places, Place{name, n, f.Lines[n].Function})
	}
	if e.uncounted != nil {
		c.Uncounted = append(c.Uncounted, evidence.Gap{File: name, Lines: e.uncounted})
	}
	if e.deleted != nil {
		c.Uncounted = append(c.Uncounted, evidence.Gap{File: name, Function: overview.Deleted, Lines: e.deleted})
	}
}

func addLines(c *evidence.Changes, name string, f *File, numbers []int) {
	for _, n := range numbers {
		line := f.Lines[n]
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
	out, err := outputWith(ctx, b.env, b.Root, "git", args...)
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), err
}

// change is a file or a submodule that differs from the commit.
type change struct {
	name, old string // old is empty for a new file
	submodule bool
	commit    string // for a submodule, its commit in the base; empty for a new submodule
}

// changedFiles returns the changes, sorted by name, without files that were only moved. If b has no commit, all files count as new.
func (b *Base) changedFiles(ctx context.Context) (changes []change, err error) {
	const submoduleMode = "160000"
	list := []string{"ls-files", "-z", "--others", "--exclude-standard"}
	var raw []string
	if b.Commit == "" {
		list = []string{"ls-files", "-z", "--recurse-submodules"}
	} else if raw, err = b.names(ctx, "diff", "--raw", "-z", "--no-abbrev", "--find-renames", "--ignore-submodules=none", b.Commit, "--"); err != nil {
		return nil, err
	}
	for ; len(raw) > 1; raw = raw[2:] {
		fields := strings.Fields(raw[0][1:]) // both modes, both objects and the status
		ch := change{name: raw[1], old: raw[1], submodule: fields[1] == submoduleMode}
		if fields[0] == submoduleMode {
			ch.commit = fields[2]
		}
		if fields[4][0] == 'R' {
			ch.name, raw = raw[2], raw[1:]
		}
		if fields[4] != "R100" || ch.submodule {
			changes = append(changes, ch)
		}
	}
	added, err := b.names(ctx, list...)
	for _, name := range added {
		changes = append(changes, change{name: name})
	}
	slices.SortFunc(changes, func(a, b change) int { return strings.Compare(a.name, b.name) })
	return changes, err
}
