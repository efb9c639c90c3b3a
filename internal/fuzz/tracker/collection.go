package tracker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// Collection has the bugs that a campaign knows. It is safe for concurrent use. The zero value is empty, and stores nothing.
type Collection struct {
	// Replay, if not nil, returns the command that replays a file.
	Replay func(file string) string

	dir string
	// filing is held from the test of a failure until it is filed, so that one bug does not get two folders.
	filing sync.Mutex

	mu sync.Mutex
	// build names the target, with the date.
	build   string
	entries []*entry
	// joined has a line for each folder that has turned out to be another's bug.
	joined []string
	err    error
}

// entry is a bug with what this campaign has learned about it.
type entry struct {
	*Bug
	// variants are other small inputs that have been shown to be this bug.
	variants []*Bug
	// was is its status before the campaign. It is empty for a bug that the campaign has found.
	was Status
	// claimed is set once a review has taken it, and replayed once that has a result. reducing is the same as claimed for a reduction.
	claimed, replayed, reducing bool
}

// Load reads the collection in a directory, which it creates if necessary.
func Load(dir string) (*Collection, error) {
	if IsFolder(dir) {
		return nil, fmt.Errorf("%s is the folder of one bug; name the directory above it", dir)
	}
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		_, err = os.ReadDir(dir)
	}
	c := &Collection{dir: dir}
	for _, folder := range Folders(dir) {
		b, problem := readFolder(folder)
		if err = errors.Join(err, problem); problem == nil {
			c.entries = append(c.entries, &entry{Bug: b, was: b.Status})
		}
	}
	slices.SortStableFunc(c.entries, func(a, b *entry) int { return strings.Compare(a.First, b.First) }) // it begins with the date
	return c, err
}

// IsStored reports whether the collection outlasts the campaign. c may be nil.
func (c *Collection) IsStored() bool { return c != nil && c.dir != "" }

// Folder returns that of a bug.
func (c *Collection) Folder(id string) string { return filepath.Join(c.dir, id) }

const buildWord = ", build "

// Sighting describes a build on a day, as a record has it: with the id that the server reports, and the digest of its program.
func Sighting(id oracle.Identity, now time.Time) string {
	const digits = 8
	text := now.UTC().Format(time.DateOnly) + ", " + id.Short()
	digest := safetext.Prefix(strings.TrimPrefix(id.Digest, "sha256:"), digits)
	if build := strings.Trim(id.BuildID+"/"+digest, "/"); build != "" {
		text += buildWord + build
	}
	return text
}

// Tests names the build that the campaign tests, as [Sighting] does.
func (c *Collection) Tests(build string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.build = build
}

// Unfixed returns the bugs of a kind that the target has as far as is known, each once for every known way to it.
func (c *Collection) Unfixed(kind Kind) []*Bug {
	return c.where(func(e *entry) bool { return e.Kind == kind && e.Status != Fixed })
}

func (c *Collection) where(chosen func(*entry) bool) (list []*Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if chosen(e) {
			list = append(append(list, e.Bug), e.variants...)
		}
	}
	return list
}

// HeldAs is the reason under which a campaign counts what it leaves out for a known bug.
const HeldAs = "failed-before"

// Avoided returns what an episode of a fuzzer leaves out: the last input in the trigger of each bug that its replay has shown. A different
// answer ends no server, and other bugs may hide behind its command, so that stays in every other episode. c may be nil.
func (c *Collection) Avoided(fuzzer string, seed uint64) (inputs []string) {
	if c == nil {
		return nil
	}
	keepsMild := rand.New(rand.NewPCG(seed, 1)).IntN(2) == 0
	for _, b := range c.where(func(e *entry) bool { return e.Fuzzer == fuzzer && e.replayed && e.Status != Fixed }) {
		if kept := keepsMild && b.Signature == ""; len(b.Trigger) > 0 && !kept {
			inputs = append(inputs, b.Trigger[len(b.Trigger)-1])
		}
	}
	return inputs
}

// find returns nil if no bug has the id. c.mu is held.
func (c *Collection) find(id string) *entry {
	if at := slices.IndexFunc(c.entries, func(e *entry) bool { return e.ID == id }); at >= 0 {
		return c.entries[at]
	}
	return nil
}

// update changes a bug and its folder. c.mu is held.
func (c *Collection) update(e *entry, change func(*Bug)) {
	earlier := e.Bug
	e.Bug = new(*earlier)
	change(e.Bug)
	c.store(e.Bug, earlier)
}

// store requires c.mu.
func (c *Collection) store(b, earlier *Bug) {
	if c.dir != "" {
		c.err = cmp.Or(c.err, b.write(c.Folder(b.ID), earlier))
	}
}

// File returns the bug that a confirmed failure belongs to, which it adds unless it is a known one. The failure's status is [New] if it
// fails the campaign, and otherwise [Open]. It has an id only if it was made from that bug's reproducer.
func (c *Collection) File(ctx context.Context, bench Bench, found *Bug) *Bug {
	c.filing.Lock()
	defer c.filing.Unlock()
	known := c.sameAs(ctx, bench, found)
	c.mu.Lock()
	defer c.mu.Unlock()
	if known == nil {
		return c.add(found)
	}
	e := c.find(known.ID)
	if found.replaces(e.Bug) && e.Reduced {
		e.variants = append(e.variants, e.Bug)
	} else if found.IsSmall() && found.Hits > 0 {
		variant := *found
		variant.ID = e.ID
		e.variants = append(e.variants, &variant)
	}
	c.update(e, func(b *Bug) {
		worse := found.isWorseThan(b)
		if b.Status == Fixed || found.replaces(b) {
			b.adopt(found)
		}
		if worse && b.Status == Open { // a crash is worth a report of its own
			b.Status = found.Status
		}
		b.Row = cmp.Or(b.Row, found.Row)
		c.seen(e, b)
	})
	return e.Bug
}

// sameAs returns the bug that a failure belongs to, or nil. The failure may also be the smaller form of a bug whose trigger had more than it needs.
func (c *Collection) sameAs(ctx context.Context, bench Bench, found *Bug) *Bug {
	unfixed := c.Unfixed(found.Kind)
	if at := slices.IndexFunc(unfixed, func(b *Bug) bool { return b.ID == found.ID }); at >= 0 {
		return unfixed[at]
	}
	if known, _ := Explain(ctx, bench, unfixed, found); known != nil {
		return known
	}
	for _, old := range unfixed {
		if found.IsSmall() && old.Inherited == found.Inherited {
			if same, _ := Explain(ctx, bench, []*Bug{found}, old); same != nil {
				return old
			}
		}
	}
	known, _ := Explain(ctx, bench, c.where(func(e *entry) bool { return e.Status == Fixed }), found)
	return known
}

func (b *Bug) isWorseThan(other *Bug) bool { return IsFatal(b.Signature) && !IsFatal(other.Signature) }

// replaces reports whether one way to a bug is the better one to keep: it crashes the server, or else it is shorter.
func (b *Bug) replaces(old *Bug) bool {
	return b.isWorseThan(old) || !old.isWorseThan(b) && b.improves(&old.Reproducer)
}

// adopt gives a bug the reproducer of another failure. The title of one that was reported reduced stays, because people may have
// edited or quoted it.
func (b *Bug) adopt(other *Bug) {
	title := other.Title
	if b.Reduced && b.Status != New && !other.isWorseThan(b) {
		title = b.Title
	}
	b.Reproducer, b.Cause, b.Signature = other.Reproducer, other.Cause, other.Signature
	b.Title = title
}

// seen notes that the target has a bug. c.mu is held.
func (c *Collection) seen(e *entry, b *Bug) {
	b.Last, b.FixedIn = c.build, ""
	e.claimed, e.replayed = true, e.was != ""
	switch {
	case e.was == Fixed:
		b.Status = Back
	case b.Status == Fixed: // only its old reproducer has passed
		b.Status = e.was
	}
}

// add requires c.mu.
func (c *Collection) add(found *Bug) *Bug {
	b := *found
	var salt []byte
	if !b.IsSmall() { // its trigger is not known, and its symptom is no identity
		salt = b.Text
	}
	for b.ID = cmp.Or(b.ID, b.Row, b.newID(salt)); c.find(b.ID) != nil; {
		b.ID = b.newID(append([]byte(b.ID), b.Text...))
	}
	b.First, b.Last = c.build, c.build
	c.entries = append(c.entries, &entry{Bug: &b, claimed: true})
	c.store(&b, nil)
	return &b
}

// Resume adds a bug that the campaign had found before it was resumed. If it failed the campaign then, it still does.
func (c *Collection) Resume(found *Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isSame := func(e *entry) bool { return e.ID == found.ID || bytes.Equal(e.Text, found.Text) }
	if at := slices.IndexFunc(c.entries, isSame); at < 0 {
		c.add(found)
	} else if e := c.entries[at]; found.Status.Fails() && e.Status == Open {
		c.update(e, func(b *Bug) { b.Status = found.Status })
	}
}

// Reported opens the bugs that a campaign has reported as new or back. It returns the first error in writing any folder.
func (c *Collection) Reported() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if e.Status.Fails() {
			c.update(e, func(b *Bug) { b.Status = Open })
		}
	}
	return c.err
}
