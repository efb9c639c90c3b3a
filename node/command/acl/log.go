package acl

import "slices"

// Log holds the most recent denials, newest first.
type Log struct {
	Entries []*Entry
	next    int64
}

// Entry groups identical denials that are at most a minute apart.
type Entry struct {
	ID              int64
	Count           int64
	Reason          Reason
	Context         string // toplevel, multi or lua
	Object, User    string
	Client          string // the CLIENT INFO line at the latest denial
	Created, Latest int64  // Unix milliseconds
}

const (
	groupWithin = 60_000 // ms
	groupAmong  = 10     // entries
)

// Add records a denial and trims the log to most entries. Mirrors acl.c:addACLLogEntry.
func (l *Log) Add(e Entry, most int64) {
	if most > 0 {
		recent := l.Entries[:min(len(l.Entries), groupAmong)]
		i := slices.IndexFunc(recent, func(x *Entry) bool {
			return x.Reason == e.Reason && x.Context == e.Context && x.Object == e.Object && x.User == e.User && e.Latest-x.Latest <= groupWithin
		})
		same := &e
		if i >= 0 {
			same = l.Entries[i]
			same.Client, same.Latest = e.Client, e.Latest
			l.Entries = slices.Delete(l.Entries, i, i+1)
		} else {
			e.ID = l.next
			l.next++
		}
		same.Count++
		l.Entries = slices.Insert(l.Entries, 0, same)
	}
	if int64(len(l.Entries)) > most {
		l.Entries = l.Entries[:most]
	}
}
