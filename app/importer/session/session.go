package session

import (
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Session is what an input says happened.
type Session struct {
	Format   string // with its article: "a MONITOR log"
	Actions  []*Action
	Listings []*Listing
	Configs  []*Config
	IDs      map[string]string // by node ID, the address of that node
	Limit    int
	Dropped  int  // actions beyond the limit
	ShowKeys bool // the input has only writes, so the case ends with steps that read the keys
	Size     int  // a lower bound of the size of the case
	notes    []*note
	noted    map[string]*note // by text
	// uncounted is set if a shell loop was stopped at the limit. Dropped then does not count the loop's remaining iterations.
	uncounted bool

	// Hints has the changes to the cluster that the prose mentions since the last action or listing. Hinted has, for each kind of change, the place of its
	// first mention, and is not reset by an action.
	Hints  Hint
	Hinted map[Hint]string
	// Mentions are the places at which the prose mentions such a change since the last action.
	Mentions []Mention
	// AboutReplica is set if the prose mentions a replica. AboutCluster is set if the input shows a sign of cluster mode, such as redis-cli -c or
	// cluster-enabled yes.
	AboutReplica, AboutCluster bool
	// AboutCrash is set if the text speaks of a crash, and ShowsCrash if it has a server's report of one.
	AboutCrash, ShowsCrash bool
	// Replicas has the addresses of the nodes that a caption or a prompt calls a replica.
	Replicas []string
	// Standalone is set if the nodes are not in cluster mode.
	Standalone bool
}

// New returns an empty session that takes up to limit actions, or any number if that is zero. t may be nil.
func New(limit int, t *Topology) *Session {
	s := &Session{Limit: limit, IDs: map[string]string{}, noted: map[string]*note{}, Hinted: map[Hint]string{}}
	if t != nil {
		s.Standalone = t.standalone
		if !t.standalone {
			s.Listings = []*Listing{{Where: "--topology", Members: t.members, Source: Stated}}
		}
	}
	return s
}

// Add appends an action, and reports whether it did. It drops the action if the session has reached its limit, or the largest size of a case.
func (s *Session) Add(a *Action) bool {
	if s.Limit > 0 && len(s.Actions) >= s.Limit || s.Size > scenario.MaxSize {
		s.Dropped++
		return false
	}
	s.Size += len("a\n----\n\n")
	for _, words := range [][]string{a.Args, a.Reply} {
		for _, w := range words {
			s.Size += len(w) + 1
		}
	}
	a.Hints, s.Hints = a.Hints|s.Hints, 0
	a.Mentions, s.Mentions = s.Mentions, nil
	s.Actions = append(s.Actions, a)
	return true
}

// note is a message about one or more places of the input.
type note struct {
	text  string
	first string
	count int
}

// Note adds a message for the user about a place of the input. Equal messages are counted, not repeated.
func (s *Session) Note(where, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	n := s.noted[text]
	if n == nil {
		n = &note{text: text, first: where}
		s.noted[text], s.notes = n, append(s.notes, n)
	}
	n.count++
}

// maxNotes is how many different notes are shown.
const maxNotes = 50

// NoteLines returns the notes as they are shown.
func (s *Session) NoteLines() (lines []string) {
	for _, n := range s.notes[:min(maxNotes, len(s.notes))] {
		switch {
		case n.first == "":
			lines = append(lines, n.text)
		case n.count == 1:
			lines = append(lines, n.first+": "+n.text)
		default:
			lines = append(lines, fmt.Sprintf("%s and %d more: %s", n.first, n.count-1, n.text))
		}
	}
	if more := len(s.notes) - maxNotes; more > 0 {
		lines = append(lines, fmt.Sprintf("%d more notes are not shown", more))
	}
	if s.uncounted {
		lines = append(lines, fmt.Sprintf("only the first %d commands were imported, and the rest left out; raise --limit", s.Limit))
	} else if s.Dropped > 0 {
		lines = append(lines, fmt.Sprintf("only the first %d commands and packets were imported, and %d left out; raise --limit",
			s.Limit, s.Dropped))
	}
	return lines
}

// NothingFound is the error for an input without a command.
func (s *Session) NothingFound() error {
	const text = "found no command to import; want a redis-cli transcript, one command per line, a MONITOR log, an append-only file or " +
		"a capture"
	return errors.New(strings.Join(append([]string{text}, s.NoteLines()...), "\n  "))
}
