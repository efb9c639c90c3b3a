// Package register keeps the failures of a run or a campaign: every crash, hang, sanitizer's report and broken check of either build,
// and the counts and rulings of their trials. It also keeps the entries of a run, which show whether all that was planned or seen has an
// outcome (entries.go), and carries open failures from one process to the next (carry.go).
//
// Crashes and reports are recorded by the driver that starts the servers (watch.go), so no caller can overlook one. Engines add what only
// they can see. The package decides nothing: package judge reads the counts, and enters its rulings (trials.go).
//
// A failure in a probe needs a ruling on that probe. Any other is covered by a ruling on its signature, because a reduction meets one
// failure on hundreds of inputs. In a mixed cluster, a row belongs to the build that failed.
//
// Invariant: rows are only added, and [Register.Unruled] returns each crash, hang or report of the target until a ruling covers it.
package register

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
)

// Register has the two builds of a run. It is safe for concurrent use, and its copies share their content.
type Register struct {
	Reference, Target *Build
}

// New returns an empty register.
func New() Register { return Of(nil, nil) }

// Of returns the register that watches two drivers. A driver that is nil or not watched gets a build with no rows.
func Of(reference, target oracle.Driver) Register {
	return Register{Reference: BuildOf(reference), Target: BuildOf(target)}
}

// Row is one failure of one server.
type Row struct {
	Signature failure.Signature
	// Input is what the server was running.
	Input *Input
	// Step is the line or the number of the step at which the failure was noticed. It is zero before the first and after the last.
	Step int
	// Log is the server's log. Only the first row with each key has it.
	Log string
	// Earlier is set if an earlier process has seen the failure. shared then says that its reference had it too.
	Earlier bool
	shared  bool
}

// needsRuling reports whether the judge must see a row even if no engine reports it. Broken checks are left to the engine that has seen them,
// because an input that a reduction tries may be invalid, and break one on a correct server. A probe has no engine.
func (r Row) needsRuling() bool {
	isOfServer := r.Signature.OfProcess() || r.Signature.Halts()
	return isOfServer || r.Earlier || r.Input.Probe
}

// Build has the rows of one build.
type Build struct {
	// Breakpoints are those that the servers get, and which may cause a failure. It is usually nil.
	Breakpoints *breakpoints.Set

	mu   sync.Mutex
	rows []Row
	// examples has the index of the first row with each key.
	examples map[failureKey]int
	// running has the nodes that have not been stopped.
	running map[*node]bool

	// followers are called with the first row of each key.
	followers map[*func(Row)]bool
	// changed is called, without the mutex, after a change that the next process may have to know.
	changed func()

	// The rest is of the target only. earlier has the failures that an earlier process has left open.
	earlier []Row
	// suspects has the first row that [Register.Suspect] was given for each place, and suspected counts those that wait for their ruling.
	suspects  []Row
	suspected map[string]int
	trials
}

// failureKey identifies a failure on one input, or on any input if that is empty.
type failureKey struct{ input, place string }

// key is equal for the rows that one ruling covers. Each probe has its own keys, because no other input may reach its failures.
func (r Row) key() failureKey {
	if r.Input.Probe {
		return failureKey{r.Input.Name, r.Signature.Place()}
	}
	return failureKey{place: r.Signature.Place()}
}

func newBuild() *Build {
	return &Build{
		examples: map[failureKey]int{}, running: map[*node]bool{}, followers: map[*func(Row)]bool{}, changed: func() {},
		suspected: map[string]int{}, trials: newTrials(),
	}
}

// Add records a failure that an engine has seen in the run of a context, unless the driver has recorded it already. After a shortage, such as a
// full disk, it records nothing: only the driver can tell whether a crash came first.
func (b *Build) Add(ctx context.Context, s failure.Signature, log string) {
	if resources.Short(ctx) == nil {
		b.add(runIn(ctx), s, log)
	}
}

func (b *Build) add(run *Run, s failure.Signature, log string) {
	if s == "" || !run.note(b, s) {
		return
	}
	row := Row{Signature: s, Input: run.input, Step: int(run.step.Load())}
	var followers []*func(Row)
	b.mu.Lock()
	_, seen := b.examples[row.key()]
	if seen {
		row.Input = &Input{Name: run.input.Name, Probe: run.input.Probe} // keeping every input of a long campaign would fill the heap
	} else {
		b.examples[row.key()], row.Log = len(b.rows), log
		followers = slices.Collect(maps.Keys(b.followers))
	}
	b.rows = append(b.rows, row)
	b.mu.Unlock()
	if !seen {
		b.changed()
	}
	for _, notify := range followers {
		(*notify)(row)
	}
}

// Follow calls notify with an example of each failure that the build has had, and with each new one as it is recorded, until stop is called.
func (b *Build) Follow(notify func(Row)) (stop func()) {
	b.mu.Lock()
	b.followers[&notify] = true
	examples := b.exampleRows()
	b.mu.Unlock()
	for _, row := range examples {
		notify(row)
	}
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.followers, &notify)
	}
}

// IsRuled reports whether a ruling covers a row of the target.
func (r Register) IsRuled(row Row) bool {
	t, unlock := r.lock()
	defer unlock()
	return t.covers(row)
}

// Has reports whether the build has failed with a signature.
func (b *Build) Has(s failure.Signature) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for t := range b.examples {
		if t.place == s.Place() {
			return true
		}
	}
	return false
}

// IsShared reports whether the reference has had the failure of a row on the same input. If the input is not known, any input counts.
func (r Register) IsShared(row Row) bool {
	switch {
	case row.shared:
		return true
	case row.Input.Name == "":
		return !row.Signature.Vague() && r.Reference.Has(row.Signature)
	}
	return slices.ContainsFunc(r.Reference.On(row.Input.Name), func(other Row) bool { return other.Signature.SamePlace(row.Signature) })
}

// On returns the rows of the input with a name.
func (b *Build) On(input string) (rows []Row) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, row := range b.rows {
		if row.Input.Name == input {
			rows = append(rows, row)
		}
	}
	return rows
}

// Unruled returns an example of each failure of the target that no ruling covers, first those that a file replays. It includes what
// the running servers have logged.
func (r Register) Unruled() (rows []Row) {
	r.Reference.flush()
	r.Target.flush()
	b := r.Target
	b.mu.Lock()
	defer b.mu.Unlock()
	var withoutFile []Row
	for _, row := range slices.Concat(b.exampleRows(), b.earlier) {
		switch {
		case !row.needsRuling(), b.covers(row):
		case row.Input.Claimed != nil && row.Input.Claimed():
		case row.Input.File == nil:
			withoutFile = append(withoutFile, row)
		default:
			rows = append(rows, row)
		}
	}
	return append(rows, withoutFile...)
}
