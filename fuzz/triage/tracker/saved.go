package tracker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	markedSignature = lazyre.New(`(?m)^(` + subject.ReducedMark + `|` + subject.FoundMark + `)(.*\S)`)
	statedRate      = lazyre.New(`(?m)^# (?:reproduced(?: in)?|seen in) (\d+) of (\d+)`)
)

// ReadFile returns the bug that a reproducer is saved for: by the record or the finding.json next to it, or else by its own comments.
func ReadFile(file string) (*Bug, error) {
	text, err := readText(file)
	if err != nil {
		return nil, err
	}
	b := OfText(text)
	b.Kind = KindOfFile(file)
	switch dir := filepath.Dir(file); {
	case filepath.Base(file) != b.Kind.File():
	case IsFolder(dir):
		return b, b.readRecord(dir)
	default:
		b.readFinding(dir)
	}
	return b, nil
}

// OfText returns a reproducer as a bug, with what its comments say.
func OfText(text []byte) *Bug {
	b := &Bug{Kind: KindOf(text), Text: text, Seed: 1}
	b.Steps = stepsIn(text)
	if m := markedSignature.FindStringSubmatch(string(text)); m != nil {
		b.Signature, b.Reduced = failure.Signature(m[2]), m[1] == subject.ReducedMark
	}
	if m := statedRate.FindStringSubmatch(string(text)); m != nil {
		_ = b.setRate(m[1] + " of " + m[2]) // it is only a comment
	}
	return b
}

// findingFile is the record in the folder of a finding.
const findingFile = "finding.json"

// finding is the part of a finding.json that a bug needs.
type finding struct {
	Cause           string            `json:"cause"`
	Signature       failure.Signature `json:"signature"`
	Title           string            `json:"title"`
	Path            string            `json:"path,omitempty"`
	ID              string            `json:"bug_id,omitempty"`
	Seed            uint64            `json:"seed"`
	Hits            int               `json:"confirmed"`
	Runs            int               `json:"times"`
	ReferenceFailed bool              `json:"reference_failed,omitempty"`
	// Untried and Fatal are those of a [judge.Sighting]. Only [Collection.Sight] writes them.
	Untried bool `json:"untried,omitempty"`
	Fatal   bool `json:"needs_no_rerun,omitempty"`
}

func readFindingIn(dir string) (f finding, _ error) {
	file := filepath.Join(dir, findingFile)
	text, err := readText(file)
	if err != nil {
		return f, err
	}
	if err := json.Unmarshal(text, &f); err != nil {
		return f, fmt.Errorf("%s: %w", file, err)
	}
	if f.Cause == "" {
		return f, fmt.Errorf("%s: it names no cause", file)
	}
	return f, nil
}

// readFinding adds the details from dir's finding.json. It ignores a file that cannot be read.
func (b *Bug) readFinding(dir string) {
	if f, err := readFindingIn(dir); err == nil {
		b.ID, b.Cause, b.Signature = f.ID, strings.Replace(f.Cause, " unconfirmed ", " ", 1), cmp.Or(b.Signature, f.Signature)
		b.upgrade()
	}
}

// ofSchedule matches the former signature of a failure in fuzz cluster: a check and a cause.
var ofSchedule = lazyre.New(`^([a-z-]+): (.*)`)

// upgrade gives a stored bug its present names.
func (b *Bug) upgrade() {
	b.Cause = causekey.Stored(b.Cause)
	if m := ofSchedule.FindStringSubmatch(causekey.Stored(string(b.Signature))); m != nil && b.Kind == Schedule {
		b.Signature = record.Violated(record.Check(m[1]), m[2], "").Signature()
	}
}

// Table returns the traces of the table of the references' bugs. A row may have several. Only a run can show whether a server has the bug.
var Table = sync.OnceValue(func() (all []*Bug) {
	files, _ := fs.Glob(fixtures.Traces, "traces/*"+string(Trace)) // the pattern is valid
	for _, file := range files {
		text, _ := fs.ReadFile(fixtures.Traces, file) // it is embedded
		b := OfText(text)
		b.Row, _, _ = strings.Cut(path.Base(file), ".")
		all = append(all, b)
	}
	return all
})

var firstComment = lazyre.New(`\A# (.*)\n(?:#.*\n)*# (?:reproduced|seen) `)

// Heading returns the comment with which a fuzzer has begun a trace or a schedule. It names the violation, and is empty for any other file.
func (r *Reproducer) Heading() string {
	if m := firstComment.FindSubmatch(r.Text); m != nil {
		return string(m[1])
	}
	return ""
}
