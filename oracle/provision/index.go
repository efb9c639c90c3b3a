package provision

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"pault.ag/go/debian/dependency"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// pkg is a binary package of one suite.
type pkg struct {
	Name, Version, Suite string
	Filename, SHA256     string   // of the .deb on the mirror
	Depends              []string // groups of alternatives, as written
	Provides             []string // names only
}

// index holds the packages of some suites, by name and by provided name.
type index struct {
	byName   map[string][]*pkg
	provides map[string][]*pkg
}

func newIndex() *index {
	return &index{byName: map[string][]*pkg{}, provides: map[string][]*pkg{}}
}

// read adds a Packages file.
func (x *index) read(r io.Reader, suite string) error {
	sc := bufio.NewScanner(r)
	sc.Buffer(make([]byte, 64<<10), 16<<20)
	p := &pkg{Suite: suite}
	flush := func() {
		if p.Name != "" && p.Version != "" {
			x.byName[p.Name] = append(x.byName[p.Name], p)
			for _, v := range p.Provides {
				x.provides[v] = append(x.provides[v], p)
			}
		}
		p = &pkg{Suite: suite}
	}
	for sc.Scan() {
		line := sc.Bytes()
		if len(line) == 0 {
			flush()
			continue
		}
		// The file has a million lines, so allocate strings only for the fields that matter.
		switch line[0] {
		case 'P', 'V', 'S', 'D', 'F':
		default:
			continue
		}
		key, value, ok := strings.Cut(string(line), ": ")
		if !ok {
			continue
		}
		switch key {
		case "Package":
			p.Name = value
		case "Version":
			p.Version = value
		case "Filename":
			p.Filename = value
		case "SHA256":
			p.SHA256 = value
		case "Depends", "Pre-Depends":
			p.Depends = append(p.Depends, strings.Split(value, ", ")...)
		case "Provides":
			for v := range strings.SplitSeq(value, ", ") {
				name, _, _ := strings.Cut(v, " ")
				p.Provides = append(p.Provides, name)
			}
		}
	}
	flush()
	return sc.Err()
}

// newest returns the newest version of a package that matches an upstream version.
func (x *index) newest(name, upstream string) *pkg {
	var best *pkg
	for _, p := range x.byName[name] {
		if oracle.MatchVersion(upstreamVersion(p.Version), upstream) && (best == nil || compareDeb(p.Version, best.Version) > 0) {
			best = p
		}
	}
	return best
}

// closure returns the packages needed to run root's programs: root and, transitively, the libraries it depends on. It omits packages that
// are needed only for installation (users, init scripts, configuration dialogs). Libraries come from the suite base unless a version
// constraint requires another.
func (x *index) closure(root *pkg, base string) ([]*pkg, error) {
	chosen := map[string]*pkg{root.Name: root}
	order := []*pkg{root}
	for i := 0; i < len(order); i++ {
		p := order[i]
		for _, group := range p.Depends {
			dep, err := x.choose(group, base, chosen)
			if err != nil {
				return nil, fmt.Errorf("package %s %s: %w", p.Name, p.Version, err)
			}
			if dep == nil || chosen[dep.Name] != nil {
				continue
			}
			chosen[dep.Name] = dep
			order = append(order, dep)
		}
	}
	slices.SortFunc(order, func(a, b *pkg) int { return strings.Compare(a.Name, b.Name) })
	return order, nil
}

// choose returns the package that satisfies a group of alternatives, or nil if its files are not needed.
func (x *index) choose(group, base string, chosen map[string]*pkg) (*pkg, error) {
	parsed, err := dependency.Parse(group)
	if err != nil || len(parsed.Relations) != 1 {
		return nil, fmt.Errorf("cannot read the dependency %q", group)
	}
	for _, alt := range parsed.Relations[0].Possibilities {
		name := alt.Name
		satisfies := func(p *pkg) bool { return alt.Version == nil || alt.Version.SatisfiedBy(debVersion(p.Version)) }
		if !needed(name) {
			return nil, nil
		}
		if p := chosen[name]; p != nil && satisfies(p) {
			return p, nil
		}
		var best *pkg
		candidates := x.byName[name]
		if len(candidates) == 0 && alt.Version == nil {
			candidates = x.provides[name]
		}
		for _, p := range candidates {
			if !satisfies(p) {
				continue
			}
			better := best == nil || best.Suite != base && p.Suite == base ||
				best.Suite == p.Suite && compareDeb(p.Version, best.Version) > 0
			if better {
				best = p
			}
		}
		if best != nil {
			return best, nil
		}
	}
	return nil, fmt.Errorf("missing dependency: nothing satisfies %q", strings.TrimSpace(group))
}

// needed reports whether a dependency holds files that a running server loads. It relies on Debian's policy for library package names
// (8.1).
func needed(name string) bool {
	switch {
	case strings.HasPrefix(name, "libc-gconv-"): // character sets, never loaded by a server
		return false
	case strings.HasPrefix(name, "lib"), strings.HasPrefix(name, "lua-"), name == "zlib1g":
		return true
	}
	product, _, ok := strings.Cut(name, "-")
	return ok && slices.Contains(references.Products(), product)
}
