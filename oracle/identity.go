package oracle

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// How is the way in which a server is run.
type How string

// The ways of running a server.
const (
	Process   How = "process"   // a child process of slotdiff
	Container How = "container" // a container of a local engine
	Address   How = "address"   // already running, reached by address
	Command   How = "command"   // a user's command line
	Recorded  How = "recorded"  // not run; the answers in the case files replace it
	Bundled   How = "bundled"   // slotdiff's own node
)

// Identity names exactly what a driver runs. It goes into env.json, repro.lock and
// the first line of a run. The zero Identity means that nothing was run.
type Identity struct {
	Product string `json:"product"` // "redis", "valkey", "slotnode", or what the server calls itself
	Version string `json:"version"` // "8.6.3"
	// RedisVersion is the version of Redis that the server claims to be compatible with, redis_version of INFO. It may be empty.
	RedisVersion string `json:"redis_version,omitempty"`
	// OnceRedis is set for a server that a baseline may also call redis, with RedisVersion as its version.
	OnceRedis bool     `json:"-"`
	BuildID   string   `json:"build_id,omitempty"` // redis_build_id of INFO server, or the like
	How       How      `json:"how"`
	Source    string   `json:"source,omitempty"` // "debian redis-server 5:8.6.3-1", "PATH", "image redis:8.6", an address
	Digest    string   `json:"digest,omitempty"` // "sha256:..." of the image or the executable
	Argv      []string `json:"argv,omitempty"`   // the command line of a node, with {conf} for the configuration file
	// Unconfined says why the kernel does not confine a server that gets an input from a file, or not fully. It is empty for any other server.
	Unconfined string `json:"unconfined,omitempty"`
	// FindsLeaks is set for a sanitizer build whose servers Stop ends cleanly, so that their logs then have their leaks.
	FindsLeaks bool `json:"-"`
}

// String returns the form used in logs: "redis 8.6.3, process, debian redis-server 5:8.6.3-1".
func (id Identity) String() string {
	parts := []string{id.Short(), string(id.How)}
	if id.Source != "" {
		parts = append(parts, id.Source)
	}
	return strings.Join(parts, ", ")
}

// Short returns the product and version, "redis 8.6.3", as in a case's "recorded:" header.
func (id Identity) Short() string { return strings.TrimSpace(id.Product + " " + id.Version) }

// UnconfinedNote returns the sentence that says why the server is not confined, or "" if [Identity.Unconfined] is empty.
func (id Identity) UnconfinedNote() string {
	if id.Unconfined == "" {
		return ""
	}
	return fmt.Sprintf("%s is not confined, although it gets an input from a file: %s", id.Short(), id.Unconfined)
}

// ParseShort reads what Short writes.
func ParseShort(s string) Identity {
	product, version, _ := strings.Cut(s, " ")
	return Identity{Product: product, Version: version}
}

// SameSeries reports whether two servers are the same product and agree in the first two numbers of their versions.
func (id Identity) SameSeries(other Identity) bool {
	a, _ := parseVersion(id.Version)
	b, _ := parseVersion(other.Version)
	return id.Product == other.Product && a == b
}

// SameRelease reports whether two servers are the same product in the same version.
func (id Identity) SameRelease(other Identity) bool {
	return id.Product == other.Product && id.Version == other.Version
}

// CompareVersions orders two dotted versions by their numbers. A part that is not a number counts as 0, and a prefix comes first.
func CompareVersions(a, b string) int {
	numbers := func(version string) (out []int) {
		for part := range strings.SplitSeq(version, ".") {
			n, _ := strconv.Atoi(part)
			out = append(out, n)
		}
		return out
	}
	return slices.Compare(numbers(a), numbers(b))
}

// AtLeast compares the first two numbers of the version. It returns false if the version is not a dotted number.
func (id Identity) AtLeast(major, minor int) bool {
	v, ok := parseVersion(id.Version)
	return ok && slices.Compare(v[:], []int{major, minor}) >= 0
}

// MatchVersion reports whether want is have or a prefix of it: "8.6.3" matches "8", "8.6" and "8.6.3", but not "8.60". Everything matches
// "".
func MatchVersion(have, want string) bool {
	return want == "" || have == want || strings.HasPrefix(have, want+".")
}

func parseVersion(s string) (v [2]int, ok bool) {
	parts := strings.SplitN(s, ".", 3)
	for i := range v {
		if i >= len(parts) {
			return v, i > 0
		}
		n, err := strconv.Atoi(parts[i])
		if err != nil || n < 0 {
			return v, false
		}
		v[i] = n
	}
	return v, true
}

// CheckVersion returns an error unless id has the given product and version. An empty string matches any.
func (id Identity) CheckVersion(product, version string) error {
	if product != "" && id.Product != product || !MatchVersion(id.Version, version) {
		return fmt.Errorf("want %s, but the server is %s", strings.TrimSpace(product+" "+version), id.Short())
	}
	return nil
}
