package tracker

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// News is a campaign's report on a stored collection.
type News struct {
	// Bugs lists the bugs that fail the campaign first, and omits bugs that an earlier campaign found fixed. A withheld bug has only its status, and
	// its alias as its id.
	Bugs []*bugpage.Page `json:"bugs"`
	// Undecided counts the bugs that keep their status because their replay has no result.
	Undecided int `json:"not_replayed,omitempty"`
	// Joined has a line for each reproducer that has become a variant or a duplicate of another bug.
	Joined []string `json:"joined,omitempty"`
	// Intended counts the bugs with that status.
	Intended int `json:"intended,omitempty"`
	// Unreadable counts the files that cannot be read, and Problems has a line for each unless it is withheld.
	Unreadable int      `json:"unreadable,omitempty"`
	Problems   []string `json:"problems,omitempty"`
	// Index is the path of the collection's [IndexFile].
	Index string `json:"index,omitempty"`
}

var statusOrder = []Status{New, Back, Fixed, Open}

func (s Status) order() int { return slices.Index(statusOrder, s) }

// News is nil unless the collection is stored.
func (c *Collection) News() *News {
	if !c.IsStored() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	n := &News{Bugs: []*bugpage.Page{}, Joined: slices.Clone(c.joined), Problems: slices.Clone(c.problems), Index: filepath.Join(c.dir, IndexFile)}
	n.Undecided, n.Unreadable = len(c.where(c.isUndecided)), len(c.problems)
	for _, e := range c.listed() {
		if e.Status == Intended {
			n.Intended++
			continue
		}
		p := e.Described()
		p.Alias = alias(c.salt, e.ID)
		if e.hasInput() && c.Replay != nil {
			p.Replay = c.Replay(filepath.Join(c.Folder(e.ID), e.Kind.File()))
		}
		n.Bugs = append(n.Bugs, p)
	}
	n.sort()
	return n
}

// isUndecided reports whether an entry is a bug that has neither reproduced nor passed in this campaign.
func (c *Collection) isUndecided(e *entry) bool {
	has := func(a Answer) bool {
		return slices.ContainsFunc(c.family(e), func(other *entry) bool { return other.present == a })
	}
	if e.duplicateOf != nil { // the older bug stands for it
		return false
	}
	if !c.isFollowed(e) || has(Yes) {
		return false
	}
	return has(Unknown) || e.Status != Fixed // a bug whose own reproducers pass may still wait for its row's
}

func (n *News) sort() {
	slices.SortStableFunc(n.Bugs, func(a, b *bugpage.Page) int {
		return Status(a.Status).order() - Status(b.Status).order()
	})
}

// Headline returns a summary such as "2 new, 1 fixed, 9 open".
func (n *News) Headline() string {
	var parts []string
	for _, status := range statusOrder {
		count := 0
		for _, p := range n.Bugs {
			if Status(p.Status) == status {
				count++
			}
		}
		if count > 0 || status != Back {
			parts = append(parts, fmt.Sprint(count, " ", status))
		}
	}
	return strings.Join(parts, ", ")
}

// withheldPrefix begins the id of a bug that is only counted.
const withheldPrefix = "withheld-"

// IsWithheld reports whether an id is only an alias.
func IsWithheld(id string) bool { return strings.HasPrefix(id, withheldPrefix) }

// alias returns the public substitute for an id. Shards need it to count a bug once.
func alias(salt []byte, id string) string {
	return fmt.Sprintf("%s%.3x", withheldPrefix, sha256.Sum256(append(slices.Clip(salt), id...)))
}

// aliasOf returns the alias of a page, even if the page is withheld or comes from a summary without aliases.
func aliasOf(p *bugpage.Page) string {
	if IsWithheld(p.ID) {
		return p.ID
	}
	return cmp.Or(p.Alias, alias(nil, p.ID))
}

// saltFile has a random text. Without it, anyone could compute the aliases of the bugs in the public table.
const saltFile = ".salt"

func (c *Collection) loadSalt() (err error) {
	file := filepath.Join(c.dir, saltFile)
	c.salt, err = readText(file)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(c.salt) == 0 {
		c.salt = []byte(rand.Text() + "\n")
		return fileutil.Replace(file, c.salt)
	}
	return err
}

// HasUnlisted reports whether a result may name bugs, or their triggers, that are not among Bugs. n may be nil.
func (n *News) HasUnlisted() bool {
	return n != nil && (len(n.Joined)+len(n.Problems) > 0 || n.Intended > 0)
}

// Public returns a copy of the news in which bugs that are not public are only counted. n may be nil.
func (n *News) Public(isPublic func(id string) bool) *News {
	if n == nil {
		return nil
	}
	out := &News{Bugs: slices.Clone(n.Bugs), Undecided: n.Undecided, Unreadable: n.Unreadable, Index: n.Index}
	for i, p := range out.Bugs {
		if !isPublic(p.ID) {
			out.Bugs[i] = &bugpage.Page{ID: aliasOf(p), Status: p.Status}
		}
	}
	return out
}

// With merges the news of two shards. A bug is fixed only if both say so. Either may be nil.
func (n *News) With(other *News) *News {
	if n == nil || other == nil {
		return cmp.Or(n, other)
	}
	out := &News{Bugs: slices.Clone(n.Bugs), Undecided: min(n.Undecided, other.Undecided), Intended: max(n.Intended, other.Intended)}
	out.Unreadable, out.Index = max(n.Unreadable, other.Unreadable), n.Index
	out.Joined = slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.Joined, other.Joined))))
	out.Problems = slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.Problems, other.Problems))))
	for _, p := range other.Bugs {
		at := slices.IndexFunc(out.Bugs, func(own *bugpage.Page) bool { return own.ID == p.ID || aliasOf(own) == aliasOf(p) })
		if at < 0 {
			out.Bugs = append(out.Bugs, p)
		} else if Status(p.Status).outweighs(Status(out.Bugs[at].Status)) {
			out.Bugs[at] = p
		}
	}
	out.sort()
	return out
}

func (s Status) outweighs(other Status) bool {
	if s == Fixed {
		return false
	}
	if other == Fixed { // any sighting outweighs a fix
		return true
	}
	return s.Fails() && !other.Fails()
}
