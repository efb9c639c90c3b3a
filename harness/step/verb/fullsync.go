package verb

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/fullsync"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Download is a parsed "download" step, which reads what a master sends to a replica before its stream.
type Download struct {
	Count  int
	Within time.Duration
	// Keepalives counts empty lines as messages, and Version prints the format of a snapshot.
	Keepalives, Version bool
}

func (*Download) isOp() {}

var verbDownload = &Verb{
	Name: "download", Where: OnNode,
	Usage: "NODE[/CONN] download [count=N] within=D [show=keepalives|version]",
	Doc: "Reads as a replica does after it has sent PSYNC or SYNC: one line or one snapshot, or N of them. A snapshot is printed with its " +
		"sorted keys, which must be strings, and its function libraries. Empty lines are skipped, except with `show=keepalives`. " +
		"`show=version` adds the snapshot's format. Later steps can use `$NODE.replid` for the last `<replid>` in an answer, and " +
		"`$NODE.channel` for the last `<channel>`, the client id that pairs a replica's two connections. `recv` reads the stream that follows.",
	read: func(r *reader) Op {
		r.options("within", "count", "show")
		r.end()
		show := r.choice("show", "", "keepalives", "version")
		return &Download{Count: r.count("count"), Within: r.duration("within"), Keepalives: show == "keepalives", Version: show == "version"}
	},
	fixed: 1,
}

// Upload is a parsed "upload" step, which sends a node a snapshot, or a part of one, from a puppet's client port.
type Upload struct{ Bytes []byte }

func (*Upload) isOp() {}

var verbUpload = &Verb{
	Name: "upload", Where: OnClient,
	Usage: "PUPPET/CONN upload [end=length|mark|wrong-mark] [from=N] [to=N] [db=N] [damage=version|truncated]\n" +
		"[set KEY VALUE | fill KEY BYTES | library NAME lines]",
	Doc: "Sends a snapshot, as a master does after `+FULLRESYNC`. It begins with its length, or with the mark that will end it. " +
		"Each library has one function, which has the library's name and returns it. `db=` is the database that the stream has selected. " +
		"`from=` and `to=` send only these bytes of it all, and count from the end if they are negative. With `damage=`, the format is " +
		"of an unknown version, or the data stops after the last key.",
	read:  func(r *reader) Op { return r.upload() },
	lines: true, fixed: 2,
}

// snapshotWord matches a name or a value in a snapshot. A node that expects none takes the snapshot for inline commands, which must not be able
// to name a host or a path.
var snapshotWord = lazyre.New(`^[\w{}]+$`)

// maxFill is the largest value of a "fill" line, in bytes.
const maxFill = 16 << 20

func (r *reader) upload() Op {
	r.options("end", "from", "to", "db", "damage")
	r.end()
	s := fullsync.Snapshot{
		End:      r.choice("end", fullsync.Length, fullsync.Mark, fullsync.WrongMark),
		Damage:   r.choice("damage", "", fullsync.BadVersion, fullsync.Truncated),
		StreamDB: r.integer("db", 0),
	}
	for i, line := range r.step.Input {
		switch w := strings.Fields(line); {
		case slices.ContainsFunc(w, func(word string) bool { return !snapshotWord.MatchString(word) }):
			r.fail("input line %d: a word may have only letters, digits, _ and braces", i+1)
		case len(w) == 3 && w[0] == "set":
			s.Keys = append(s.Keys, fullsync.Key{Name: w[1], Value: w[2]})
		case len(w) == 3 && w[0] == "fill":
			n, err := strconv.Atoi(w[2])
			if err != nil || n > maxFill {
				r.fail("input line %d: want a number of bytes up to %d", i+1, maxFill)
				return nil
			}
			s.Keys = append(s.Keys, fullsync.Key{Name: w[1], Value: strings.Repeat("x", n)})
		case len(w) == 2 && w[0] == "library":
			s.Libraries = append(s.Libraries, w[1])
		default:
			r.fail("input line %d: want set KEY VALUE, fill KEY BYTES or library NAME", i+1)
		}
	}
	b := s.Bytes()
	position := func(key string, missing int) int {
		n := r.integer(key, missing)
		if n < 0 {
			n += len(b)
		}
		return n
	}
	from, to := position("from", 0), position("to", len(b))
	if from < 0 || from >= to || to > len(b) {
		r.fail("from= and to= select nothing, or more than the snapshot's %d bytes", len(b))
		return nil
	}
	return &Upload{b[from:to]}
}

// choice returns an option that has one of some values. The first is the default.
func (r *reader) choice[T ~string](key string, values ...T) T {
	s, given := r.text(key)
	if !given {
		return values[0]
	}
	if s == "" || !slices.Contains(values, T(s)) {
		r.fail("%s=%s: want one of %s", key, s, slices.DeleteFunc(values, func(v T) bool { return v == "" }))
	}
	return T(s)
}

// integer returns an option such as to=-40, or missing if it is not given.
func (r *reader) integer(key string, missing int) int {
	s, given := r.text(key)
	if !given {
		return missing
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		r.fail("%s=%s: not an integer", key, s)
	}
	return n
}
