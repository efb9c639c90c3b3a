package tracker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/bugpage"
)

// News is what a campaign has to say about a stored collection.
type News struct {
	// Bugs has those that fail the campaign first, and none that an earlier campaign has found fixed. A withheld one has only its status,
	// and a digest for its id.
	Bugs []*bugpage.Page `json:"bugs"`
	// Undecided counts the bugs that keep their status because their replay has no result.
	Undecided int      `json:"not_replayed,omitempty"`
	Joined    []string `json:"joined,omitempty"`
}

var statusOrder = []Status{New, Back, Fixed, Open}

// News is nil unless the collection is stored.
func (c *Collection) News() *News {
	if !c.IsStored() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	n := &News{Bugs: []*bugpage.Page{}, Joined: slices.Clone(c.joined)}
	for _, e := range c.entries {
		if e.was != "" && !e.replayed {
			n.Undecided++
		}
		if e.was == Fixed && e.Status == Fixed {
			continue
		}
		p := e.Described()
		if e.Kind != "" && c.Replay != nil {
			p.Replay = c.Replay(filepath.Join(c.Folder(e.ID), e.Kind.File()))
		}
		n.Bugs = append(n.Bugs, p)
	}
	n.sort()
	return n
}

func (n *News) sort() {
	slices.SortStableFunc(n.Bugs, func(a, b *bugpage.Page) int {
		return slices.Index(statusOrder, Status(a.Status)) - slices.Index(statusOrder, Status(b.Status))
	})
}

// Headline is such as "2 new, 1 fixed, 9 open".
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

// Withheld returns what stands for an id in public. Shards need it to count a bug once.
func Withheld(id string) string {
	if strings.HasPrefix(id, withheldPrefix) {
		return id
	}
	return fmt.Sprintf("%s%.3x", withheldPrefix, sha256.Sum256([]byte(id)))
}

// Public returns the news in which all but some bugs are only counted. n may be nil.
func (n *News) Public(isPublic func(id string) bool) *News {
	if n == nil {
		return nil
	}
	out := &News{Bugs: slices.Clone(n.Bugs), Undecided: n.Undecided}
	for i, p := range out.Bugs {
		if !isPublic(p.ID) {
			out.Bugs[i] = &bugpage.Page{ID: Withheld(p.ID), Status: p.Status}
		}
	}
	return out
}

// With returns the news of two shards. A bug is fixed only if both say so. Either may be nil.
func (n *News) With(other *News) *News {
	if n == nil || other == nil {
		return cmp.Or(n, other)
	}
	out := &News{Bugs: slices.Clone(n.Bugs), Undecided: min(n.Undecided, other.Undecided)}
	out.Joined = slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.Joined, other.Joined))))
	for _, p := range other.Bugs {
		at := slices.IndexFunc(out.Bugs, func(own *bugpage.Page) bool { return Withheld(own.ID) == Withheld(p.ID) })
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
	return s != Fixed && (other == Fixed || s.Fails() && !other.Fails())
}
