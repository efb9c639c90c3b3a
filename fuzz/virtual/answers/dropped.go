package answers

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file keeps a trace for each field in which two builds have differed, if triage has ruled that difference to be noise. The traces are in
// one folder of a campaign, so a resumed campaign still has them.

const (
	// folder is the name of the folder with the traces. It lies in the directory of a campaign, or of a gate's episodes.
	folder = "noise"
	// mark begins the last line of each file. The name of the field follows it.
	mark = "# dropped as noise: "
)

// DroppedTraces maps the path of each file, relative to its campaign and with slashes, to its text.
type DroppedTraces map[string][]byte

// DroppedOf returns the traces of some differences. If failures of released builds must be withheld ([evidence.OmitsShipped]), a file only names its field,
// because an unreduced trace may also trigger a failure of a released build.
func DroppedOf(all []Dropped) DroppedTraces {
	traces := DroppedTraces{}
	for _, d := range all {
		var text []byte
		if !evidence.OmitsShipped() {
			files, _ := d.In.Describe(d.Difference, d.Why)
			text = files[0].Data
		}
		name := strings.TrimPrefix(cause.Stable(d.Symptom.String()), string(causekey.Divergence)+" ")
		slug := cause.Cause{Kind: causekey.Divergence, Core: name}.Slug()
		traces[path.Join(folder, slug+".trace")] = fmt.Appendln(text, mark+safetext.Line(name))
	}
	return traces
}

// ReadDropped returns the traces of the campaign in dir.
func ReadDropped(dir string) (DroppedTraces, error) {
	entries, err := os.ReadDir(filepath.Join(dir, folder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	traces := DroppedTraces{}
	for _, e := range entries {
		text, readErr := fileutil.ReadIn(dir, filepath.Join(folder, e.Name()))
		if err = errors.Join(err, readErr); bytes.Contains(text, []byte(mark)) {
			traces[path.Join(folder, e.Name())] = text
		}
	}
	return traces, err
}

// AddTo saves the traces in the campaign in dir. If a field already has a trace there, the shorter trace is kept.
func (t DroppedTraces) AddTo(dir string) error {
	for name, text := range t {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if old, err := os.Stat(file); err == nil && old.Size() <= int64(len(text)) {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := fileutil.Replace(file, text); err != nil {
			return err
		}
	}
	return nil
}

// Describe returns a phrase that names each field, or nil if there is none.
func (t DroppedTraces) Describe() []string {
	if len(t) == 0 {
		return nil
	}
	var names []string
	for _, file := range slices.Sorted(maps.Keys(t)) {
		text := string(t[file])
		name, _, _ := strings.Cut(text[strings.LastIndex(text, mark)+len(mark):], "\n")
		names = append(names, name)
	}
	return []string{fmt.Sprintf("differences that the reference also shows from seed to seed, with a trace each in %s/: %s", folder, strings.Join(names, "; "))}
}
