package evidence

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// LcovFile is the name of the target's coverage in a run directory.
const LcovFile = "lcov.info"

// Untested is what a run says nothing about. Each part is nil if the run did not look for it.
type Untested struct {
	Coverage   *Coverage `json:"coverage,omitempty"`
	Commands   *Names    `json:"commands,omitempty"`
	Directives *Names    `json:"directives,omitempty"`
}

// Coverage describes a measurement of the target's code.
type Coverage struct {
	// Probes is set for an ordinary build, of which breakpoints measure only the changed lines. There is no [LcovFile] then, and nothing is lost.
	Probes bool `json:"probes,omitempty"`
	// Servers is how many of the target's servers ran. What Lost of them ran is not counted.
	Servers int `json:"servers"`
	Lost    int `json:"lost"`
	// Crashed of those could write no counters, because they crashed. Unexplained are the others.
	Crashed     int `json:"crashed"`
	Unexplained int `json:"unexplained"`
	// Error says why the counters or the changes could not be read. Missing names the shards of a merged run that are not counted,
	// with blanks between them.
	Error   string `json:"error,omitempty"`
	Missing string `json:"missing,omitempty"`
	// Changes is nil if no revision was given.
	Changes *Changes `json:"changes,omitempty"`
}

// Changes is the coverage of what differs from a commit. Paths are relative to the top of the repository.
type Changes struct {
	Since string `json:"since"`
	// Lines counts the changed lines that have code, and Gaps has those that did not run.
	Lines int   `json:"lines"`
	Gaps  []Gap `json:"gaps,omitempty"`
	// Unmeasured are the changed source files that have no counters, and Stale those that are newer than the server.
	Unmeasured []string `json:"unmeasured,omitempty"`
	Stale      []string `json:"stale,omitempty"`
	// Uncounted has the first line of each change that no counter stands for, such as a macro. The lines that follow deleted code have
	// entries of their own, with the function "(deleted)". Uncompared names the changed submodules that are not checked out, or lack the earlier commit.
	Uncounted  []Gap    `json:"uncounted,omitempty"`
	Uncompared []string `json:"uncompared,omitempty"`
}

// Gap has the lines of one function that did not run, in ascending order.
type Gap struct {
	File     string `json:"file"`
	Function string `json:"function"`
	Lines    []int  `json:"lines"`
}

// Ranges writes the lines as "3-5,9".
func (g Gap) Ranges() string {
	var parts []string
	for i := 0; i < len(g.Lines); i++ {
		first, text := i, strconv.Itoa(g.Lines[i])
		for i+1 < len(g.Lines) && g.Lines[i+1] == g.Lines[i]+1 {
			i++
		}
		if i > first {
			text += "-" + strconv.Itoa(g.Lines[i])
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ",")
}

// Names is about the commands or the directives that the target lists.
type Names struct {
	// Error says why the target did not list them.
	Error string `json:"error,omitempty"`
	// Compared is set if the reference listed its own. New has those that it lacks.
	Compared bool     `json:"compared"`
	New      []string `json:"new,omitempty"`
	// Unused has those that no case sends or sets, whether or not the run selected it.
	Unused []string `json:"unused,omitempty"`
}

// AddLcov writes the target's coverage.
func (r *Run) AddLcov(data []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.write(LcovFile, data)
}

// mergeUntested keeps what none of the shards has tested. The caller holds r.mu.
func (r *Run) mergeUntested(shards []*shard) (merged *Untested) {
	var lcov []byte // tracefiles can be concatenated
	var parts, missing []string
	for _, sh := range shards {
		parts = append(parts, sh.Shard)
		name, u := cmp.Or(sh.Shard, sh.RunID), sh.Untested
		if u != nil {
			merged = cmp.Or(merged, &Untested{})
			merged.Commands, merged.Directives = better(merged.Commands, u.Commands), better(merged.Directives, u.Directives)
		}
		if u == nil || u.Coverage == nil {
			missing = append(missing, name)
			continue
		}
		data, err := fileutil.ReadIn(sh.dir, LcovFile)
		lcov = append(lcov, data...)
		merged.Coverage = cmp.Or(merged.Coverage, &Coverage{Probes: u.Coverage.Probes})
		if !merged.Coverage.add(u.Coverage) || err != nil && !u.Coverage.Probes {
			missing = append(missing, name)
		}
	}
	if merged != nil && merged.Coverage != nil {
		missing = slices.Concat(strings.Fields(merged.Coverage.Missing), missing, MissingShards(parts))
		merged.Coverage.Missing = strings.Join(slices.Sorted(slices.Values(missing)), " ")
	}
	if lcov != nil {
		r.write(LcovFile, lcov)
	}
	return merged
}

// better returns the list that says more. Shards have the same servers and cases, so their lists differ only if a server did not answer.
func better(a, b *Names) *Names {
	if a == nil || b != nil && (a.Error != "" || b.Compared && !a.Compared) {
		return b
	}
	return a
}

// add leaves out the changes of a shard that was compared with another commit, and reports whether all of the shard counts.
func (c *Coverage) add(other *Coverage) bool {
	c.Servers, c.Lost, c.Crashed = c.Servers+other.Servers, c.Lost+other.Lost, c.Crashed+other.Crashed
	c.Unexplained = c.Lost - c.Crashed // a stored shard may have only Lost
	c.Error, c.Missing = cmp.Or(c.Error, other.Error), c.Missing+" "+other.Missing
	if c.Changes == nil {
		c.Changes = other.Changes
		return other.Error == ""
	}
	if other.Changes == nil || other.Changes.Since != c.Changes.Since {
		return false
	}
	for i := range c.Changes.Gaps {
		gap := &c.Changes.Gaps[i]
		gap.Lines = slices.DeleteFunc(gap.Lines, func(n int) bool {
			return !slices.ContainsFunc(other.Changes.Gaps, func(g Gap) bool { return g.File == gap.File && slices.Contains(g.Lines, n) })
		})
	}
	c.Changes.Gaps = slices.DeleteFunc(c.Changes.Gaps, func(g Gap) bool { return len(g.Lines) == 0 })
	return true
}
