package tracker

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// Kind is the language of a reproducer. Its value is the usual extension of such a file.
type Kind string

// The kinds.
const (
	Case     Kind = ".case"
	Trace    Kind = ".trace"
	Schedule Kind = ".schedule"
)

// kinds has the trace first, because a finding of the swarm may also have a case that was made from it.
var kinds = []Kind{Trace, Schedule, Case}

// File returns the name of a reproducer in its folder.
func (k Kind) File() string { return "repro" + string(k) }

var (
	traceHead    = lazyre.New(`\A(\s*#.*\n)*\s*swarm\s+\d+\s`)
	scheduleHead = lazyre.New(`\A(\s*#.*\n)*\s*cluster\s+\w+=`)
	caseStep     = lazyre.New(`\n----[ \t]*\n`)
)

// KindOf detects the kind of a text by its content. It is empty for any other text.
func KindOf(text []byte) Kind {
	switch {
	case traceHead.Match(text):
		return Trace
	case bytes.IndexByte(text, 0) >= 0:
		return ""
	case caseStep.Match(text):
		return Case
	case scheduleHead.Match(text):
		return Schedule
	}
	return ""
}

// maxFileBytes is the size of the largest reproducer, which is that of a trace.
const maxFileBytes = 16 << 20

func readText(file string) ([]byte, error) {
	raw, err := textfile.ReadAtMost(file, maxFileBytes)
	if err != nil {
		return nil, err
	}
	text, _, err := textfile.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return text, nil
}

// KindOfFile is [KindOf] for a file. The extension decides only if the content does not, so that the right parser reports the error.
func KindOfFile(file string) Kind {
	var text []byte
	if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() { // a pipe can be read only once
		text, _ = readText(file) // that parser reports this too
	}
	if kind := KindOf(text); kind != "" || !slices.Contains(kinds, Kind(filepath.Ext(file))) {
		return kind
	}
	return Kind(filepath.Ext(file))
}

// ReproducerIn returns the file to replay in the folder of a bug or a finding, or "".
func ReproducerIn(dir string) string {
	for _, kind := range kinds {
		if file := filepath.Join(dir, kind.File()); exists(file) {
			return file
		}
	}
	return ""
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// notAStep matches the lines of a trace or a schedule that are not steps.
var notAStep = lazyre.New(`^\s*(#|$|(swarm|nodes|start|tls|reference|clock|cluster)\s)`)

func stepsIn(text []byte) (n int) {
	if KindOf(text) == Case {
		return bytes.Count(text, []byte("\n----"))
	}
	for line := range bytes.Lines(text) {
		if !notAStep.Match(line) {
			n++
		}
	}
	return n
}
