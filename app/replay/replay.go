// Package replay finds the case and the flags for "slotdiff replay" in the files that a run or a campaign has written (its evidence), even if they have
// been moved since. It also turns the raw inputs of other fuzzers into cases, and confirms findings. The replay itself is left to package running.
package replay

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

const (
	logFile     = "log.jsonl"
	findingFile = "finding.json"
	reproFile   = "repro" + scenario.Ext

	// maxListed is how many choices an error lists.
	maxListed = 20
)

// ErrNoEvidence is returned for a directory without a run or a finding in it.
var ErrNoEvidence = errors.New("no " + logFile + ", " + findingFile + " or " + reproFile + " is in or below this directory")

// errNoCommand is the error for a finding without an input, such as a crash between two episodes. The other findings of the campaign can still be
// replayed.
var errNoCommand = errors.New("the record cannot be replayed: it has no replay_cmd")

// Record is what a line of log.jsonl or a finding.json says about one case.
type Record struct {
	// Name is the case's name in a run, or the name of a finding's folder.
	Name string
	// File is where the saved case should be now. It is empty if none was saved, as for a case that passed.
	File string
	// Command is the recorded replay_cmd. It is empty for a repro.case that has lost its log.
	Command string
	// Seal proves which programs in Command this user gave to the run. See [CheckAdoptable].
	Seal string
	// Finding is set if a fuzzer found the case. File is then the case's only copy, and no baseline knows the case by name.
	Finding bool

	failed bool
	line   evidence.Line // zero for a repro.case that has lost its log
	log    string        // the file that has the record
	ref    string        // File relative to the run directory, with slashes
	where  string        // the argument that selects this record
}

// parseRecord reads a line of log.jsonl or a finding.json. dir holds that file.
func parseRecord(text []byte, dir string) (Record, error) {
	var line struct {
		evidence.Line
		Path string `json:"path"` // of a finding
	}
	if err := json.Unmarshal(text, &line); err != nil {
		return Record{}, fmt.Errorf("not a line of %s or a %s: %w", logFile, findingFile, err)
	}
	if line.ReplayCmd == "" {
		return Record{}, errNoCommand
	}
	r := Record{
		Name: line.Case, Command: evidence.CurrentCommand(line.ReplayCmd, ""), Seal: line.Seal,
		failed: line.Outcome != verdict.Pass && line.Outcome != verdict.Skip, line: line.Line,
	}
	if line.Path != "" {
		r.Name, r.Finding, r.ref = path.Base(path.Dir(filepath.ToSlash(line.Path))), true, reproFile
	}
	for _, ref := range line.ArtifactRefs {
		if path.Base(ref) == tracker.Trace.File() { // [Record.Trace] finds it next to the case
			ref = path.Join(path.Dir(ref), reproFile)
		}
		if base := path.Base(ref); (base == reproFile || base == scheduleFile) && filepath.IsLocal(ref) {
			if r.ref = ref; strings.HasPrefix(ref, "findings/") {
				r.Name, r.Finding = path.Base(path.Dir(ref)), true
			}
		}
	}
	if r.ref != "" {
		r.File = filepath.Join(dir, r.ref)
	}
	return r, nil
}

// readText returns a file's text as UTF-8 with plain line ends.
func readText(file string) ([]byte, error) {
	data, err := textfile.ReadAtMost(file, fileutil.MaxStored)
	if err != nil {
		return nil, err
	}
	text, _, err := textfile.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return text, nil
}

// readRecords reads a log or a finding.json. With a line number other than zero, it reads only that line.
func readRecords(file string, only int) (records []Record, err error) {
	text, err := readText(file)
	if err != nil {
		return nil, err
	}
	dir := filepath.Dir(file)
	if only == 0 && json.Valid(text) {
		r, err := parseRecord(text, dir)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if r.log, r.where = file, file; filepath.Base(file) == findingFile {
			r.where = dir
		}
		return []Record{r}, nil
	}
	n := 0
	for line := range bytes.Lines(text) {
		if n++; only != 0 && n != only || len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		r, err := parseRecord(line, dir)
		if errors.Is(err, errNoCommand) && only == 0 {
			continue
		}
		if err != nil && len(records) > 0 && !bytes.HasSuffix(line, []byte("\n")) {
			break // the run was killed as it wrote its last line
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, n, err)
		}
		if r.log, r.where = file, fmt.Sprintf("%s:%d", file, n); r.Finding {
			r.where = filepath.Dir(r.File)
		}
		records = append(records, r)
	}
	if only != 0 && records == nil {
		return nil, fmt.Errorf("%s has no record on line %d; it has %d lines", file, only, n)
	}
	return records, nil
}

var withLine = lazyre.New(`^(.*\.jsonl):([1-9]\d{0,8})$`)

// IsLine reports whether an argument is itself a line of log.jsonl.
func IsLine(arg string) bool { return strings.HasPrefix(strings.TrimSpace(arg), "{") }

// IsEvidence reports whether an argument names a directory, a log, a line of a log by its number, or a finding.json.
func IsEvidence(arg string) bool {
	info, err := os.Stat(arg)
	return err == nil && info.IsDir() || withLine.MatchString(arg) || slices.Contains([]string{".json", ".jsonl"}, filepath.Ext(arg))
}

// HasFlags reports whether dir is the folder of a finding, or of one case of a run, so that [Find] can return the recorded flags.
func HasFlags(dir string) bool {
	return IsEvidence(dir) && !tracker.IsFolder(dir) && (exists(filepath.Join(dir, findingFile)) || tracker.ReproducerIn(dir) != "")
}

// Find returns the record that source names. source is an argument for which [IsEvidence] holds. name selects one of several records, and may be empty if
// only one of them failed.
func Find(source, name string) (Record, error) {
	records, err := recordsOf(source)
	if err != nil {
		return Record{}, err
	}
	if len(records) == 0 {
		return Record{}, fmt.Errorf("nothing to replay: %s has no case and no finding", source)
	}
	named := records
	if name != "" {
		if named = withName(records, name); named == nil {
			return Record{}, fmt.Errorf("%s has no case or finding %q%s", source, name, choices("; these did not pass", failures(records)))
		}
	}
	if failed := failures(named); failed != nil {
		named = failed
	} else if name == "" && len(named) > 1 {
		return Record{}, fmt.Errorf("no case failed in %s; to replay one, add its name, such as %s", source, named[0].Name)
	}
	if slices.ContainsFunc(named, func(r Record) bool { return r.Command != named[0].Command }) {
		return Record{}, fmt.Errorf("%s has %d cases to choose from%s", source, len(named), choices("", named))
	}
	return named[0], nil
}

func recordsOf(source string) ([]Record, error) {
	if m := withLine.FindStringSubmatch(source); m != nil {
		n, _ := strconv.Atoi(m[2]) // at most nine digits
		return readRecords(m[1], n)
	}
	if info, err := os.Stat(source); err != nil || !info.IsDir() {
		if filepath.Base(source) == "summary.json" && err == nil {
			return recordsOf(filepath.Dir(source))
		}
		return readRecords(source, 0)
	}
	if !exists(filepath.Join(source, findingFile)) && tracker.ReproducerIn(source) != "" {
		return []Record{ofCaseFolder(source)}, nil
	}
	files := search(source, func(file string) bool { return path.Base(file) == logFile || path.Base(file) == findingFile })
	if files == nil {
		return nil, fmt.Errorf("%s: %w", source, ErrNoEvidence)
	}
	var all []Record
	for _, file := range files {
		records, err := readRecords(file, 0)
		if err != nil && (len(files) == 1 || !errors.Is(err, errNoCommand)) {
			return nil, err
		}
		for _, r := range records {
			if !r.Finding || !slices.ContainsFunc(all, r.sameFinding) {
				all = append(all, r)
			}
		}
	}
	return all, nil
}

// sameFinding reports whether two records are of the same finding. A campaign with several fuzzers saves each finding twice: in its own folder, and in the
// fuzzer's folder below "engines".
func (r Record) sameFinding(o Record) bool {
	copies := func(outer, inner Record) bool {
		return strings.HasPrefix(inner.File, filepath.Join(outer.File, "..", "..", "..", "engines")+string(filepath.Separator))
	}
	return r.File == o.File || r.Name == o.Name && (copies(r, o) || copies(o, r))
}

// ofCaseFolder returns the record of a folder with a repro.case, from the log in a directory above it if there is one.
func ofCaseFolder(dir string) Record {
	file := filepath.Join(dir, reproFile)
	abs, _ := filepath.Abs(file) // if this fails, no log is found
	for up := filepath.Dir(abs); up != filepath.Dir(up); up = filepath.Dir(up) {
		records, _ := readRecords(filepath.Join(up, logFile), 0) // most directories have none
		if i := slices.IndexFunc(records, func(r Record) bool { return r.File == abs }); i >= 0 {
			records[i].File = file
			return records[i]
		}
	}
	return Record{Name: filepath.ToSlash(file), File: file, failed: true}
}

// FindLine returns the record of a line of log.jsonl, and looks for its case in and below dir.
func FindLine(line []byte, dir string) (Record, error) {
	text, _, err := textfile.Decode(line)
	if err != nil {
		return Record{}, err
	}
	r, err := parseRecord(text, dir)
	if err != nil || r.ref == "" {
		return r, err
	}
	if r.Finding {
		r.ref = path.Join(r.Name, reproFile)
	}
	// All runs of one case save it under the same relative path, so prefer the run whose log has this very line.
	files := endingIn(dir, r.ref)
	for _, file := range files {
		log, _ := readText(filepath.Join(strings.TrimSuffix(filepath.ToSlash(file), r.ref), logFile)) // it may be missing
		if bytes.Contains(log, bytes.TrimSpace(text)) {
			files = []string{file}
			break
		}
	}
	if file, err := one(files); err != nil || file != "" {
		r.File = file
		return r, err
	}
	return r, nil
}

// withName returns the records with exactly this name. If there are none, it returns the records that the name fits loosely, for example as the end of a
// case's path or the start of a finding's name.
func withName(records []Record, name string) (found []Record) {
	name = strings.TrimSuffix(strings.TrimSuffix(filepath.ToSlash(name), "/"), scenario.Ext)
	for _, exact := range []bool{true, false} {
		for _, r := range records {
			full := strings.TrimSuffix(r.Name, scenario.Ext)
			unmixed, _ := scenario.SplitMix(full)
			short := unmixed == name || strings.HasSuffix(full, "/"+name) || strings.HasSuffix(name, "/"+full) ||
				r.Finding && (strings.HasPrefix(full, name) || strings.HasSuffix(name, full+"/repro"))
			if full == name || !exact && short {
				found = append(found, r)
			}
		}
		if found != nil {
			break
		}
	}
	return found
}

func failures(records []Record) (failed []Record) {
	for _, r := range records {
		if r.failed {
			failed = append(failed, r)
		}
	}
	return failed
}

// choices lists the commands that replay the records, after a heading. It is empty if there are none.
func choices(heading string, records []Record) string {
	if records == nil {
		return ""
	}
	var b strings.Builder
	b.WriteString(heading + ":")
	for _, r := range records[:min(maxListed, len(records))] {
		if b.WriteString("\n  " + evidence.CommandLine("replay", r.where)); !r.Finding {
			b.WriteString("  # " + r.Name)
		}
	}
	if more := len(records) - maxListed; more > 0 {
		fmt.Fprintf(&b, "\n  and %d more", more)
	}
	return b.String()
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}

// Result returns the entry for the record's case and the given mode in the summary of the record's run. It is nil if the saved case is not in a run's
// directory, or if the summary is missing or has no such entry.
func (r Record) Result(mode string) *evidence.CaseEntry {
	dir, inRun := strings.CutSuffix(r.File, filepath.FromSlash(r.ref))
	if !inRun || r.ref == "" {
		return nil
	}
	sum, err := evidence.ReadSummary(dir)
	if err != nil { // the case can be replayed without it
		return nil
	}
	if at := slices.IndexFunc(sum.Cases, func(c evidence.CaseEntry) bool { return c.Case == r.Name && c.Mode == mode }); at >= 0 {
		return &sum.Cases[at]
	}
	return nil
}
