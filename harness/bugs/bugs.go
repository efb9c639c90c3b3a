// Package bugs is the table of the reference servers' known bugs, fixtures/bugs.yaml. It says which release has which bug, and where that
// shows. What a run or a campaign does about a bug is left to them.
package bugs

import (
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// File is the table's path in a checkout.
const File = "fixtures/bugs.yaml"

// Effect is what a bug does.
type Effect string

// The effects, worst first.
const (
	Crash   Effect = "crash"
	Hang    Effect = "hang"
	Corrupt Effect = "corrupt" // a state or a file that the server cannot use
	Wrong   Effect = "wrong"   // an answer or a decision
)

// Effects lists the effects, worst first.
func Effects() []Effect { return []Effect{Crash, Hang, Corrupt, Wrong} }

// Bug is one row of the table. The head of the file describes the fields.
type Bug struct {
	Name     string
	Effect   Effect
	Input    string
	What     string
	In       []Release
	Fixed    []Release
	Upstream []string
	Packet   string
	Case     string
	Shows    map[string][]int
	OldConf  bool `yaml:"old-conf"`
	Node     string
	Differs  []string
	Also     []string
	Behind   []string

	Line int `yaml:"-"` // in the file
}

// upstreamSites has the address to which each kind of reference in Upstream leads. GitHub forwards the number of a pull request.
var upstreamSites = strings.NewReplacer(
	"redis#", "https://github.com/redis/redis/issues/",
	"valkey#", "https://github.com/valkey-io/valkey/issues/",
	"CVE-", "https://www.cve.org/CVERecord?id=CVE-",
)

// UpstreamLinks returns the addresses of the bug's threads and fixes.
func (b *Bug) UpstreamLinks() (links []string) {
	for _, reference := range b.Upstream {
		links = append(links, upstreamSites.Replace(reference))
	}
	return links
}

// Release is a product and a version, or a prefix of one: "valkey-9.1.2".
type Release string

// Identity returns the release as a server names it.
func (r Release) Identity() oracle.Identity {
	product, version, _ := strings.Cut(string(r), "-")
	return oracle.Identity{Product: product, Version: version}
}

// Title returns the release as a sentence has it: "Valkey 9.1.2".
func (r Release) Title() string {
	short := r.Identity().Short()
	return strings.ToUpper(short[:1]) + short[1:]
}

// Series returns the release without its patch number: "valkey-9.1".
func (r Release) Series() string {
	parts := strings.SplitN(string(r), ".", 3)
	return strings.Join(parts[:min(2, len(parts))], ".")
}

// covers reports whether a server is this release or a later patch release. A version without a patch number stands for its series.
func (r Release) covers(id oracle.Identity) bool {
	own := r.Identity()
	return id.SameSeries(own) && (oracle.MatchVersion(own.Version, id.Version) || oracle.CompareVersions(id.Version, own.Version) >= 0)
}

// ReleaseOf returns the release under which the table lists a server as having the bug, or "" if it does not.
func (b *Bug) ReleaseOf(id oracle.Identity) Release {
	fixedSince := func(fix Release) bool {
		f := fix.Identity()
		return id.SameSeries(f) && oracle.CompareVersions(id.Version, f.Version) >= 0
	}
	for _, r := range b.In {
		if r.covers(id) && !slices.ContainsFunc(b.Fixed, fixedSince) {
			return r
		}
	}
	return ""
}

// Affects reports whether a server has the bug.
func (b *Bug) Affects(id oracle.Identity) bool { return b.ReleaseOf(id) != "" }

// crashPlace matches the innermost function or the assertion in the key of a crash.
var crashPlace = lazyre.New(`(?:^signal \d+ in (\w+)|^assertion \S+ (.+))`)

// NamesCrash reports whether the row describes a crash with this key: its text names the innermost function, or the assertion. The row's
// input is not enough, because a server may crash on that for a reason of its own.
func (b *Bug) NamesCrash(key string) bool {
	m := crashPlace.FindStringSubmatch(key)
	if m == nil {
		return false
	}
	words := strings.FieldsFunc(b.What, func(r rune) bool { return strings.ContainsRune(" .,()`", r) })
	return slices.Contains(words, m[1]) || m[2] != "" && strings.Contains(b.What, m[2])
}

// FixedIn reports whether a server is known not to have the bug.
func (b *Bug) FixedIn(id oracle.Identity) bool {
	return slices.ContainsFunc(b.Fixed, func(r Release) bool { return r.covers(id) })
}

// NodeDiffers reports whether the bundled node deliberately departs from the recorded release of Redis, which has the bug.
func (b *Bug) NodeDiffers() bool {
	return b.Node != "" && !strings.HasPrefix(b.Node, "does the same") && b.Affects(oracle.RecordedRelease())
}

// All returns the table, in the order of the file. The caller must not change it.
var All = sync.OnceValue(func() []*Bug {
	table, err := Parse(File, fixtures.Bugs)
	if err != nil {
		panic(err) // it is embedded, and a test reads it
	}
	return table
})

// Named returns the bug with a name, or nil.
func Named(name string) *Bug {
	if i := slices.IndexFunc(All(), func(b *Bug) bool { return b.Name == name }); i >= 0 {
		return All()[i]
	}
	return nil
}

// Of returns the bugs that a server has.
func Of(id oracle.Identity) (out []*Bug) {
	for _, b := range All() {
		if b.Affects(id) {
			out = append(out, b)
		}
	}
	return out
}

// InCase returns the bugs that a built-in case proves or meets.
func InCase(name string) (out []*Bug) {
	for _, b := range All() {
		if _, shows := b.Shows[name]; shows || b.Case == name {
			out = append(out, b)
		}
	}
	return out
}
