package tracker

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Collection has the bugs that a campaign knows. It is safe for concurrent use. The zero value is empty, and stores nothing.
// Unexported methods that take or return entries require mu, unless they lock it themselves.
type Collection struct {
	// Replay, if not nil, returns the command that replays a file.
	Replay func(file string) string
	// FailuresOnly skips the replay of bugs that are only different answers.
	FailuresOnly bool

	dir string
	// salt keeps the public alias of a bug from giving its id away.
	salt []byte

	mu sync.Mutex
	// build names the target, with the date.
	build   string
	entries []*entry
	// joined has a line for each new variant and each folder that has turned out to be a duplicate. problems has one for each file that cannot
	// be read.
	joined, problems []string
	checklist        checklist
	// holdsDir is set while this process has the lock of dir.
	holdsDir bool
	// claimedUnclear has the folders that [Collection.ClaimUnclear] has returned.
	claimedUnclear []string
	own            ownUnclear
	// avoidance is by fuzzer.
	avoidance map[string]*avoid.List
	// reproduced is the result of [Collection.Reproduced].
	reproduced *Bug
	err        error
}

// NoteReproduced records that the target has just shown a bug in the input that the campaign is about to replay. c may be nil.
func (c *Collection) NoteReproduced(b *Bug) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reproduced = b
}

// Reproduced returns the bug of [Collection.NoteReproduced], or nil. c may be nil.
func (c *Collection) Reproduced() *Bug {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reproduced
}

// entry is one record with what this campaign has learned about it. A bug consists of a main entry, which has its status, and any
// number of duplicates, which add their reproducers.
type entry struct {
	*Bug
	// duplicateOf is the main entry of its bug, or nil for a main entry.
	duplicateOf *entry
	// was is its status before the campaign. It is empty for a record that the campaign has added.
	was Status
	// present records whether this reproducer has failed in the current campaign.
	present Answer
	// damaged is set if its folder could not be read in full. It is then never written.
	damaged bool
	// claimed is set once a review has taken it, and reducing once a reduction has.
	claimed, reducing bool
	// rowPasses is set once the reproducers that the table has for its row have passed.
	rowPasses bool
}

func (e *entry) main() *entry { return cmp.Or(e.duplicateOf, e) }

// wasStored reports whether the record is older than the campaign.
func (e *entry) wasStored() bool { return e.was != "" }

// reproduces reports whether an entry has a reproducer that is not known to pass.
func (e *entry) reproduces() bool {
	if !e.hasInput() || e.present == Yes {
		return e.hasInput()
	}
	return e.main().was != Fixed && e.Passes < e.passesNeeded()
}

// Load opens the collection in a directory, which it creates if necessary. A folder that cannot be read is no error: [News] reports it, and no campaign passes with it.
func Load(dir string) (*Collection, error) {
	if IsFolder(dir) {
		return nil, fmt.Errorf("%s is the folder of one bug; name the directory above it", dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if _, err := os.ReadDir(dir); err != nil {
		return nil, err
	}
	unlock, err := fileutil.Lock(dir)
	if err != nil {
		return nil, err
	}
	defer unlock()
	c := read(dir)
	c.holdsDir = true
	c.readOthers() // a waiting failure that cannot be read counts even if no fuzzer of this campaign could have run it
	c.holdsDir = false
	return c, c.loadSalt()
}

// read returns the collection in a directory, and writes nothing.
func read(dir string) *Collection {
	c := &Collection{dir: dir}
	for _, id := range idsIn(dir) {
		c.readEntry(id)
	}
	slices.SortStableFunc(c.entries, func(a, b *entry) int { return strings.Compare(a.First, b.First) }) // it begins with the date
	c.problems = append(c.problems, c.link()...)
	c.readChecklist()
	return c
}

// idsIn returns the ids of the bugs in a directory, and of their variants. It includes the folders that have lost their record.
func idsIn(dir string) (ids []string) {
	for _, id := range namesIn(dir, hasBugFiles) {
		ids = append(ids, id)
		for _, variant := range namesIn(filepath.Join(dir, id, variantsDir), hasBugFiles) {
			ids = append(ids, path.Join(id, variantsDir, variant))
		}
	}
	return ids
}

// noteProblem lists a file that cannot be read, once.
func (c *Collection) noteProblem(err error) {
	if !slices.Contains(c.problems, err.Error()) {
		c.problems = append(c.problems, err.Error())
	}
}

func (c *Collection) readEntry(id string) {
	if dir := c.Folder(id); !IsFolder(dir) {
		c.noteProblem(cmp.Or(new(Bug).readRecord(dir), fmt.Errorf("%s: the folder is being written", dir)))
		return
	}
	b, err := readFolder(c.Folder(id))
	if err != nil {
		c.noteProblem(err)
	}
	b.ID = id
	c.entries = append(c.entries, &entry{Bug: b, was: b.Status, damaged: err != nil})
}

// link points each duplicate at the main entry of its bug. A duplicate whose chain is broken or circular counts as a bug of its own.
func (c *Collection) link() (problems []string) {
	for _, e := range c.entries {
		main := e
		for hops := 0; main != nil && main.parent() != "" && hops < len(c.entries); hops++ {
			main = c.find(main.parent())
		}
		e.duplicateOf = nil
		switch {
		case main == nil || main.parent() != "":
			file := filepath.Join(c.Folder(e.ID), RecordFile)
			problems = append(problems, fmt.Sprintf("%s: duplicate of %q: that leads to a missing folder, or in a circle", file, e.parent()))
		case main != e:
			e.duplicateOf = main
		}
	}
	return problems
}

// IsStored reports whether the collection outlasts the campaign. c may be nil.
func (c *Collection) IsStored() bool { return c != nil && c.dir != "" }

// Folder returns the directory of the bug with the given id.
func (c *Collection) Folder(id string) string { return filepath.Join(c.dir, id) }

// Tests records the build under test, in the format of [Sighting].
func (c *Collection) Tests(build string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.build = build
}

// Unfixed returns the reproducers of a kind that fail on the target, as far as is known.
func (c *Collection) Unfixed(kind Kind) []*Bug {
	return c.snapshot(func(e *entry) bool { return e.Kind == kind && e.reproduces() })
}

// IsUnfixed reports whether a bug that is not marked as fixed has a signature.
func (c *Collection) IsUnfixed(s failure.Signature) bool {
	return c.snapshot(func(e *entry) bool { return e.main().Status != Fixed && !e.damaged && e.HasStackOf(s) }) != nil
}

// HasShipped reports whether a collection has seen a reference fail with the stack of a signature, in any campaign.
func HasShipped(c *Collection, s failure.Signature) bool {
	return s.HasStack() && c.snapshot(func(e *entry) bool { return e.Inherited == Yes && e.Signature.Matches(s) }) != nil
}

func (c *Collection) snapshot(chosen func(*entry) bool) (list []*Bug) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.where(chosen) {
		list = append(list, e.Bug)
	}
	return list
}

func (c *Collection) where(chosen func(*entry) bool) []*entry {
	return slices.DeleteFunc(slices.Clone(c.entries), func(e *entry) bool { return !chosen(e) })
}

// first returns nil if no entry is chosen.
func (c *Collection) first(chosen func(*entry) bool) *entry {
	if at := slices.IndexFunc(c.entries, chosen); at >= 0 {
		return c.entries[at]
	}
	return nil
}

func (c *Collection) find(id string) *entry {
	return c.first(func(e *entry) bool { return e.ID == id })
}

// family returns all entries of the bug that the given entry belongs to.
func (c *Collection) family(of *entry) []*entry {
	return c.where(func(e *entry) bool { return e.main() == of.main() })
}

// update changes an entry and its folder.
func (c *Collection) update(e *entry, change func(*Bug)) {
	earlier := e.Bug
	e.Bug = new(*earlier)
	change(e.Bug)
	if !e.damaged {
		c.store(e.Bug, earlier)
	}
}

func (c *Collection) store(b, earlier *Bug) {
	if c.dir != "" {
		defer c.lockDir()()
		c.err = cmp.Or(c.err, b.write(c.Folder(b.ID), earlier))
	}
}

// Reported writes the index, and opens the bugs that a campaign has announced as new or back. It returns the first error in writing any file.
func (c *Collection) Reported() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writeIndex()
	for _, e := range c.entries {
		if e.Status.Fails() {
			c.update(e, func(b *Bug) { b.Status = Open })
		}
	}
	return c.err
}
