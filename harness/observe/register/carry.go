package register

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
)

// Carrier has the registers and the entries of one process. It brings in the failures that an earlier process has left open, and says at any moment
// which ones the next process must know.
//
//	c := register.NewCarrier(earlier.Open, false)
//	c.OnChange(func() { store(c.Seen()) }) // in case the process is killed
//	target = c.Main.Target.Watch(target)
//	...
//	summary.Open = c.Left()
type Carrier struct {
	// Main watches the servers. Apart is for a fuzzer whose failures must not excuse those of the cases beside it.
	Main, Apart Register
	Entries     Entries
}

// NewCarrier returns a carrier with the failures among some stored entries. Each is then one of [Register.Unruled], until the judge rules on it.
// usesApart says that something will ask Apart for its rows; otherwise Main gets them.
func NewCarrier(earlier []Entry, usesApart bool) *Carrier {
	c := &Carrier{Main: New(), Apart: New()}
	for _, e := range earlier {
		b := c.Main.Target
		if e.Apart && usesApart {
			b = c.Apart.Target
		}
		if e.Kind == KindFailure {
			b.earlier = append(b.earlier, rowOf(e))
		}
	}
	return c
}

// withheld stands for the failures that a public result has not named.
var withheld = failure.Invariant("a stopped run has seen a failure that its public result does not name")

func rowOf(e Entry) Row {
	in := &Input{Name: e.Input, Probe: e.Probe}
	if e.File != "" {
		in.File = func() (string, []byte) { return e.File, []byte(e.Text) }
	}
	return Row{Signature: cmp.Or(failure.Signature(e.Detail), withheld), Input: in, Log: e.Log, Earlier: true, shared: e.Shared}
}

// OnChange has notify called, one call at a time, whenever [Carrier.Seen] may have changed. Whoever records a failure waits for that call. OnChange
// must be called before any server starts.
func (c *Carrier) OnChange(notify func()) {
	var mu sync.Mutex
	for _, b := range []*Build{c.Main.Reference, c.Main.Target, c.Apart.Reference, c.Apart.Target} {
		b.changed = func() {
			mu.Lock()
			defer mu.Unlock()
			notify()
		}
	}
}

// Seen returns the failures that would be lost if the process were killed now: all that no ruling has let pass.
func (c *Carrier) Seen() []Entry { return c.failures(true) }

// Left returns the failures that the results of a stopped process do not settle. Those have had no ruling, or one that was cut short, or their input
// is going to be repeated, which replaces its result.
func (c *Carrier) Left() []Entry { return c.failures(false) }

// Unruled returns the failures that have had no trial at all. They keep even a run that was not stopped from passing.
func (c *Carrier) Unruled() (open []Entry) {
	for _, r := range []Register{c.Main, c.Apart} {
		for _, row := range r.Unruled() {
			open = append(open, c.entryOf(r, row))
		}
	}
	return open
}

func (c *Carrier) failures(withBlamed bool) (open []Entry) {
	unfinished := map[string]bool{}
	for _, e := range c.Entries.StillOpen(KindCase, KindTrial, KindCounter) {
		unfinished[e.Input] = true
	}
	for _, r := range []Register{c.Main, c.Apart} {
		for _, row := range r.Target.open(unfinished, withBlamed) {
			open = append(open, c.entryOf(r, row))
		}
	}
	return open
}

// maxLog is how many bytes of a server's log an entry keeps. A crash report of Redis has about 20,000.
const maxLog = 32 << 10

func (c *Carrier) entryOf(r Register, row Row) Entry {
	s := row.Signature
	e := Entry{Kind: KindFailure, Input: row.Input.Name, Detail: string(s), Probe: row.Input.Probe, Apart: r == c.Apart}
	e.Shared = r.IsShared(row) || !s.Vague() && r.Reference.Has(s)
	e.Log = row.Log[max(0, len(row.Log)-maxLog):]
	if row.Input.File != nil {
		name, text := row.Input.File()
		e.File, e.Text = name, string(text)
	}
	return e
}

// open returns one row of each failure that the next process must know. unfinished has the inputs that have no final result.
func (b *Build) open(unfinished map[string]bool, withBlamed bool) (rows []Row) {
	b.mu.Lock()
	defer b.mu.Unlock()
	isOpen := func(row Row) bool {
		place := row.Signature.Place()
		switch {
		case b.standing[place] == Blamed:
			return withBlamed || unfinished[row.Input.Name]
		case b.standing[place] == Postponed, b.suspected[place] > 0:
			return true
		case b.covers(row):
			return false
		}
		return row.needsRuling() || unfinished[row.Input.Name]
	}
	listed := map[failureKey]bool{}
	for _, row := range slices.Concat(b.exampleRows(), b.suspects, b.earlier) {
		if !listed[row.key()] && isOpen(row) {
			listed[row.key()], rows = true, append(rows, row)
		}
	}
	return rows
}

// exampleRows returns the first row with each key. b.mu is held.
func (b *Build) exampleRows() (rows []Row) {
	for _, at := range slices.Sorted(maps.Values(b.examples)) {
		rows = append(rows, b.rows[at])
	}
	return rows
}

// Suspect keeps a failure that a fuzzer has reported open until ruled is called, also if it has no row, like a broken check.
func (r Register) Suspect(row Row) (ruled func()) { return r.Target.suspect(row) }

// SuspectIn keeps a failure in the probe of a context open until cleared is called. The probe finds out meanwhile whether to [Build.Add] it.
func (b *Build) SuspectIn(ctx context.Context, s failure.Signature, log string) (cleared func()) {
	return b.suspect(Row{Signature: s, Input: runIn(ctx).input, Log: log})
}

func (b *Build) suspect(row Row) (ruled func()) {
	place := row.Signature.Place()
	count := func(n int) {
		b.mu.Lock()
		before, known := b.suspected[place]
		if !known {
			b.suspects = append(b.suspects, row)
		}
		b.suspected[place] += n
		b.mu.Unlock()
		if before == 0 || before+n == 0 {
			b.changed()
		}
	}
	count(1)
	return func() { count(-1) }
}

// meet gives the failures from an earlier process the means to repeat their input, once this process runs that input too.
func (b *Build) meet(in *Input) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, row := range b.earlier {
		if row.Input.Repeat == nil && in.Name != "" && in.Name == row.Input.Name {
			b.earlier[i].Input = in
		}
	}
}

// onlyStart is the [Input].Repeat of an input that is not known.
func onlyStart(ctx context.Context, d oracle.Driver) {
	_ = startAndStop(ctx, d, oracle.NodeSpec{Name: "probe"}) // the driver records a crash
}
