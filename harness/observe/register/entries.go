package register

import (
	"slices"
	"sync"
)

// Kind says what an [Entry] stands for.
type Kind string

// The kinds of entry. Cases and episodes are planned in advance. The other kinds arise during a run.
const (
	KindCase    Kind = "case"
	KindEpisode Kind = "episode"
	// KindTrial is the work that remains for a case which already has a result: the case's later steps, or the reruns that a difference needs.
	KindTrial Kind = "trial"
	// KindCounter is a server's counter, such as one in INFO, that differs between two builds in a case, and has not had its reruns yet.
	KindCounter Kind = "counter"
	// KindFailure is a failure of the target that the judge has not ruled on, or whose ruling a stop has cut short.
	KindFailure Kind = "failure"
	// KindWaiting is a failure that an earlier campaign has left unconfirmed.
	KindWaiting Kind = "waiting"
)

// Entry is a piece of work, such as a case or an episode, that a run must bring to an outcome. It is open until it has one, and is stored in
// summary.json if it is still open at the end. A failure is also stored as soon as it is seen ([Carrier]).
type Entry struct {
	// A public summary must not say where a server has crashed. There an entry has either a Kind or an Input.
	Kind Kind `json:"kind,omitempty"`
	// Input names what must run again to give the work an outcome: a case, or the fuzzer of an episode. For a failure, it may also name a probe, or
	// be empty.
	Input string `json:"input,omitempty"`
	// Detail tells the entries of one input apart: the mode of a case, the number of an episode, or the signature of a failure.
	Detail string `json:"detail,omitempty"`

	// The other fields are those of a failure. Probe is as in [Input], Shared is set if the reference has had the failure too, and Apart if it
	// belongs to [Carrier].Apart.
	Probe  bool `json:"probe,omitempty"`
	Shared bool `json:"shared,omitempty"`
	Apart  bool `json:"apart,omitempty"`
	// File and Text are the name and the content of a file that replays it, and Log is the end of the server's log. Each may be empty.
	File string `json:"file,omitempty"`
	Text string `json:"text,omitempty"`
	Log  string `json:"log,omitempty"`
}

// Failures returns the entries that are failures.
func Failures(entries []Entry) (failures []Entry) {
	for _, e := range entries {
		if e.Kind == KindFailure {
			failures = append(failures, e)
		}
	}
	return failures
}

// PublicFailures returns what a public result may say of the failures among some entries: that there are some which only the target has had.
func PublicFailures(entries []Entry) []Entry {
	if slices.ContainsFunc(Failures(entries), func(e Entry) bool { return !e.Shared }) {
		return []Entry{{Kind: KindFailure}}
	}
	return nil
}

// Entries lists the work of one run that has no outcome yet. Anyone may open an entry, and only package judge closes one, so whatever an engine
// drops stays open. The zero value is ready to use, and safe for concurrent use.
type Entries struct {
	mu   sync.Mutex
	open []Entry
}

// Open adds a piece of work that has no outcome yet. An entry that is opened twice, as a case is with --times, must be closed twice.
func (l *Entries) Open(e Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = append(l.open, e)
}

// CloseEntry removes a piece of work that has got its outcome. Only package judge may call it, so that nothing is closed without an outcome.
func (l *Entries) CloseEntry(e Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := slices.Index(l.open, e); at >= 0 {
		l.open = slices.Delete(l.open, at, at+1)
	}
}

// StillOpen returns the entries of the given kinds that have no outcome yet, in the order in which they were opened. If no kind is given, it
// returns the open entries of all kinds.
func (l *Entries) StillOpen(kinds ...Kind) (open []Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.open {
		if len(kinds) == 0 || slices.Contains(kinds, e.Kind) {
			open = append(open, e)
		}
	}
	return open
}
