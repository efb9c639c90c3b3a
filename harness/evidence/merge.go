package evidence

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
)

// shard is a run that is merged with others.
type shard struct {
	*Summary
	dir      string
	caseDirs map[string]string // a case's artifact directory in the shard -> in the merged run
	taken    map[caseKey]bool  // the cases whose results count
	counted  []CaseEntry       // those results
}

// caseKey identifies the result of one case.
type caseKey struct {
	name, mode string
	seed       uint64
}

// Merge combines runs against one server: shards of one selection, or runs of different cases. If several with the same settings have a case,
// the newest result counts, so a retried shard replaces its earlier attempt. A missing shard is reported in the summary and makes the exit code nonzero.
// Results of another pipeline or build never count. Only the renderers, the directory, the clock, the policy and PoolSightings of opts
// are used. What a shard's policy sets holds for all. extra may alter the summary before it is written.
func Merge(found Found, opts Options, extra func(*Summary)) (dir string, s *Summary, err error) {
	all, err := readShards(found)
	if err != nil {
		return "", nil, fmt.Errorf("merge: %w", err)
	}
	return merge(all, opts, extra)
}

// Salvage is [Merge] for the directory of a run whose process has died, and what is known of its summary. The result has the failures of its mark.
func Salvage(dir string, sum *Summary, opts Options, extra func(*Summary)) (string, error) {
	m, err := mark.Read(dir)
	if err != nil {
		return "", err
	}
	sum.Open = m.Open
	dir, _, err = merge([]*shard{newShard(sum, dir)}, opts, extra)
	return dir, err
}

func newShard(s *Summary, dir string) *shard {
	return &shard{Summary: s, dir: dir, caseDirs: map[string]string{}, taken: map[caseKey]bool{}}
}

// merge merges the runs of one pipeline, which are sorted with the newest first.
func merge(all []*shard, opts Options, extra func(*Summary)) (dir string, s *Summary, err error) {
	shards, err := chooseShards(all)
	if err != nil {
		return "", nil, fmt.Errorf("merge: %w", err)
	}
	if opts.PoolSightings != nil {
		addUpSightings(shards, opts.PoolSightings)
	}
	newest := shards[0]
	opts.Command, opts.Seed = newest.Command, 0
	opts.Target, opts.Recorded = newest.Target, strings.TrimPrefix(newest.Witness, "recorded ")
	ofAll := refkind.OtherBuild // one shard's switch must not loosen the gate of another
	for _, sh := range shards {
		ofAll = min(ofAll, sh.Policy.ReferenceKind)
		opts.Policy.FailFlaky = opts.Policy.FailFlaky || sh.Policy.FailFlaky
		if opts.Oracle == nil {
			opts.Oracle = sh.Oracle
		}
	}
	opts.Policy.ReferenceKind = max(opts.Policy.ReferenceKind, ofAll)
	r, err := Create(opts)
	if err != nil {
		return "", nil, err
	}
	for i, sh := range shards {
		if err := r.take(sh, i); err != nil {
			return r.Dir(), nil, fmt.Errorf("merge: %s: %w", sh.dir, err)
		}
	}
	return r.Finish(func(s *Summary) {
		sumUp(s, shards, WithOpenFailures(all))
		s.Untested = r.mergeUntested(shards)
		extra(s)
	})
}

// readShards reads the current runs, the newest first.
func readShards(found Found) ([]*shard, error) {
	var shards []*shard
	for _, dir := range found.Finished {
		s, err := ReadSummary(dir)
		if err != nil {
			return nil, err
		}
		shards = append(shards, newShard(s, dir))
	}
	slices.SortStableFunc(shards, func(a, b *shard) int {
		return cmp.Or(strings.Compare(b.StartedUTC, a.StartedUTC), strings.Compare(b.RunID, a.RunID))
	})
	if err := CheckUnfinished(found.Unfinished, shards); err != nil {
		return nil, err
	}
	return Current(shards)
}

// chooseShards returns the runs that have a result which counts, and rejects runs that cannot be merged.
func chooseShards(all []*shard) ([]*shard, error) {
	chooseResults(all)
	shards := slices.DeleteFunc(slices.Clone(all), func(sh *shard) bool { return len(sh.taken) == 0 && len(sh.Cases) > 0 }) // fully superseded
	counted := shards[:1:1]
	for _, sh := range shards[1:] {
		if err := SameWork(shards[0].Origin(), sh.Origin()); err != nil {
			return nil, err
		}
		if len(sh.Cases) > 0 {
			counted = append(counted, sh)
		}
	}
	return shards, cmp.Or(SameBuild(counted), sameSelection(shards))
}

// sameSelection reports an error if shards divide different selections, so that together they may cover none. A run that names no
// selection goes with any.
func sameSelection(shards []*shard) error {
	named := slices.DeleteFunc(slices.Clone(shards), func(sh *shard) bool { return sh.Selection == "" })
	for _, b := range named {
		if a := named[0]; a.Selection != b.Selection {
			return fmt.Errorf("%s is shard %s of %s, but %s is shard %s of another selection, %s: "+
				"give all shards the same patterns, --profile and --mixes, and remove stale results",
				a.dir, a.Shard, a.Selection, b.dir, b.Shard, b.Selection)
		}
	}
	return nil
}

// Origin implements [Shard]. A shard that had no live oracle may be merged with one that had.
func (sh *shard) Origin() Origin {
	reference := "reference"
	if !sh.Live {
		reference = "recorded reference"
	}
	return Origin{
		Dir: sh.dir, Shard: sh.Shard, Settings: sh.Settings, Pipeline: sh.Pipeline, Error: sh.Error, Build: Build(sh.Target),
		Work: [][2]string{{"command", sh.Command}, {"target", short(sh.Target)}, {reference, sh.Witness}},

		StartedUTC: sh.StartedUTC, TakenOver: sh.TakenOver, HasOpenFailures: register.Failures(sh.Open) != nil,
	}
}

func short(id *oracle.Identity) string {
	if id == nil {
		return "none"
	}
	return id.Short()
}

// chooseResults selects the newest result of each case, for each of the settings with which it has run.
func chooseResults(shards []*shard) {
	for n, sh := range shards {
		newer := sh.alike(shards[:n])
		for i := range sh.Cases {
			c := &sh.Cases[i]
			if !slices.ContainsFunc(newer, func(o *shard) bool { return o.replaces(sh, c) }) && !sh.isTriedAgain(c.Case, newer) {
				sh.taken[keyOf(c)] = true
				sh.counted = append(sh.counted, *c)
			}
		}
	}
}

// alike returns the runs that have the settings of sh. Only such a run can replace or complete its work.
func (sh *shard) alike(others []*shard) []*shard {
	return slices.DeleteFunc(slices.Clone(others), func(o *shard) bool { return !sameSettings(sh.Settings, o.Settings) })
}

// replaces reports whether a run takes the place of the result c of an older run.
func (sh *shard) replaces(older *shard, c *CaseEntry) bool {
	switch {
	case overview.IsOfFuzzer(c.Case) && (sh.Shard != older.Shard || sh.beginsElsewhere(older.Summary)):
		return false // the result has the same name, but is of other episodes
	case slices.Contains(sh.NotRun, c.Case):
		return true // a build that hangs must not pass on the results of the previous build
	}
	return sh.taken[keyOf(c)] || sh.repeats(older.Summary)
}

func keyOf(c *CaseEntry) caseKey { return caseKey{c.Case, c.Mode, c.Seed} }

// take copies a shard's selected results: log lines, entries and artifacts, along with its environment.
func (r *Run) take(sh *shard, n int) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range sh.counted {
		sh.counted[i].forgive(r.opts.Policy)
		c := sh.counted[i]
		if r.omits && c.private() {
			delete(sh.taken, keyOf(&c)) // its log line is not copied either
		} else {
			c.Artifacts = r.adopt(sh, c.Artifacts)
		}
		r.summary.Cases = append(r.summary.Cases, c)
	}
	if err := r.takeLog(sh); err != nil {
		return err
	}
	if env, err := fileutil.ReadIn(sh.dir, "env.json"); err == nil {
		r.write(fmt.Sprintf("env/%d.json", n+1), env)
	}
	var lock Lock
	if text, err := fileutil.ReadIn(sh.dir, "repro.lock"); err == nil {
		if err := json.Unmarshal(text, &lock); err != nil {
			return fmt.Errorf("repro.lock: %w", err)
		}
		r.opts.Seed = lock.Seed
		for name, sum := range lock.Cases {
			if r.inputs[name] == "" {
				r.inputs[name] = sum
			}
		}
	}
	return nil
}

// adopt copies artifacts and returns their names in the merged run. Files that the shard did not upload are skipped.
func (r *Run) adopt(sh *shard, refs []string) []string {
	out := []string{}
	for _, ref := range refs {
		if !filepath.IsLocal(filepath.FromSlash(ref)) {
			continue
		}
		data, err := fileutil.ReadIn(sh.dir, filepath.FromSlash(ref))
		if err != nil {
			continue
		}
		from := path.Dir(ref)
		dir := sh.caseDirs[from]
		if dir == "" {
			dir = r.caseDir(from)
			sh.caseDirs[from] = dir
		}
		if name := path.Join(dir, path.Base(ref)); r.write(name, data) {
			out = append(out, name)
		}
	}
	return out
}

// takeLog copies the log lines of the results that count.
func (r *Run) takeLog(sh *shard) error {
	text, err := fileutil.ReadIn(sh.dir, "log.jsonl")
	if err != nil {
		return cause(err)
	}
	n := 0
	for line := range bytes.Lines(text) {
		n++
		var l Line
		if err := json.Unmarshal(line, &l); err != nil {
			return fmt.Errorf("log.jsonl:%d: %w", n, err)
		}
		if !sh.taken[caseKey{l.Case, l.Mode, l.Seed}] {
			continue
		}
		refs := []string{}
		for _, ref := range l.ArtifactRefs {
			if dir := sh.caseDirs[path.Dir(ref)]; dir != "" {
				refs = append(refs, path.Join(dir, path.Base(ref)))
			}
		}
		l.ArtifactRefs = refs
		r.writeLine(l)
	}
	return nil
}

// MissingShards returns the shards, such as "3/4", that are not in finished. The first shard name gives the total.
func MissingShards(finished []string) (missing []string) {
	total := 0
	for _, name := range finished {
		if _, of, ok := strings.Cut(name, "/"); ok && total == 0 {
			total, _ = strconv.Atoi(of)
		}
	}
	for i := 1; i <= total; i++ {
		if name := fmt.Sprintf("%d/%d", i, total); !slices.Contains(finished, name) {
			missing = append(missing, name)
		}
	}
	return missing
}
