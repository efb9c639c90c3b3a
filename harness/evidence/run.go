// Package evidence writes the run directory: the JSONL log, the summary, the JUnit file, provenance (env.json,
// manifest.json, repro.lock) and, for each case that did not pass, the case, the diff, the transcripts, the traffic and every node's files.
//
// A run directory appears atomically: it is written under a temporary name and renamed last. If that fails, the partial directory keeps its
// temporary name, and the error says so. Until then it has a mark with the failures so far (start.go), which a merge respects (unfinished.go).
//
// The package makes no judgments: it takes verdicts and writes files.
//
// In CI, the public result is built from lists of allowed fields (shipped.go), so a new field of a summary stays private until it is added
// there. A withheld case keeps only its counts, under a random name.
//
// Between two releases, differences are joined into one entry only if they agree, for example one command with the same two classes of
// answer, or errors with the same edit (changes.go). The rules see only requests and answers, so a patch with unlike effects has several
// entries.
package evidence

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/oracle"
)

// DefaultDir is where run directories go, relative to the root of the checkout.
const DefaultDir = "artifacts/runs"

// Options describe a run before it starts.
type Options struct {
	// Dir holds the run directories. The default is [DefaultDir].
	Dir string
	// Start is the directory that the run has begun. If it is nil, [Create] begins one.
	Start *Start
	// Command is the subcommand that runs: run, control, replay, fuzz-bus ...
	Command string
	// Args are the arguments of the tool, for env.json.
	Args []string
	// Seal proves that this user has given the programs in Args and in replay commands. See package seal.
	Seal string
	// Oracle is nil if the recording replaces real Redis. Recorded then names the server that was recorded ("redis 8.6.3").
	Oracle   *oracle.Identity
	Target   *oracle.Identity
	Recorded string
	// OracleFlag and TargetFlag are repeated in replay commands; empty for defaults.
	OracleFlag, TargetFlag string
	// TargetFlags are further words of the command line that describe the target, such as its topology hook.
	TargetFlags        []string
	AllowNet, Baseline []string // also repeated in replay commands
	Seed               uint64
	// Policy says what fails the run.
	Policy outcome.Policy
	// PoolSightings is the judge's ruling on one failure that several shards have sighted. It revises their counts, and reports whether the failure
	// is now unconfirmed. Only [Merge] needs it.
	PoolSightings func([]*outcome.Counts) bool
	// BuiltIn is set if the cases are embedded in the tool, so messages must not name their files.
	BuiltIn bool
	// Render makes report.html from the summary. If it is nil, there is no report.
	Render func(*Summary) ([]byte, error)
	// Markdown makes summary.md from the summary. It may be nil.
	Markdown func(*Summary) ([]byte, error)
	// Table makes the files of the compatibility table. It may be nil.
	Table func(*Summary) []File
	// Now is the clock. Nil means time.Now.
	Now func() time.Time
}

// Run is a run directory that is being written. It is safe for concurrent use.
type Run struct {
	opts    Options
	dir     string // the temporary directory
	id      string // the name it will have
	started time.Time
	omits   bool // the directory gets only the public result

	mu       sync.Mutex
	summary  Summary
	causes   causes
	inputs   map[string]string // case -> SHA-256 of its text
	caseDirs map[string]int    // how often each case directory has been written
	log      io.WriteCloser
	create   func(name string) (io.WriteCloser, error) // below dir; replaced by tests
	failed   error                                     // the first failure
}

// Create makes the temporary directory of a run and opens its log.
func Create(opts Options) (_ *Run, err error) {
	opts.Dir = cmp.Or(opts.Dir, DefaultDir)
	if opts.Now == nil {
		opts.Now = time.Now
	}
	started := opts.Now().UTC()
	if opts.Start == nil {
		if opts.Start, err = Begin(opts.Dir, mark.Mark{Command: opts.Command}, started, register.NewCarrier(nil, false)); err != nil {
			return nil, err
		}
	}
	start := opts.Start
	start.keeper.Tests(Build(opts.Target))
	r := &Run{opts: opts, dir: start.dir, id: start.id, started: started, omits: OmitsShipped(), inputs: map[string]string{}, caseDirs: map[string]int{}}
	r.create = r.createFile
	r.summary = Summary{
		SchemaVersion: SchemaVersion, PacketID: contract.Packet, SuiteID: contract.SuiteE2E,
		RunID: start.id, Command: opts.Command, Meaning: meaning(opts), StartedUTC: start.mark.StartedUTC, TakenOver: start.mark.TakenOver,
		Settings: start.mark.Settings, Live: opts.Oracle != nil, Witness: referenceName(opts),
		Oracle: opts.Oracle, Target: opts.Target, Cases: []CaseEntry{}, Pipeline: Pipeline(), Policy: opts.Policy,
	}
	if r.log, err = r.create("log.jsonl"); err != nil {
		return nil, r.explain("log.jsonl", err)
	}
	ownbug.Keep(map[string]any{"head": &r.summary}) // package salvage reads this record, and those of add
	return r, nil
}

// referenceName names the source of the expected answers in log lines.
func referenceName(o Options) string {
	switch {
	case o.Oracle != nil:
		return o.Oracle.Short()
	case o.Recorded != "":
		return "recorded " + o.Recorded
	default:
		return "recorded"
	}
}

func meaning(o Options) string {
	target := "the target"
	if o.Target != nil {
		target = o.Target.Short()
	}
	switch {
	case o.Command == "control":
		return "A second reference acts as the target, so any difference is a bug in the harness or the case."
	case o.Policy.ReferenceKind == refkind.OtherBuild && o.Oracle != nil:
		return fmt.Sprintf("%s against %s, both live.", target, o.Oracle.Short())
	case o.Oracle == nil:
		return fmt.Sprintf("%s against recorded answers (%s), without a live reference.", target, referenceName(o))
	default:
		return fmt.Sprintf("%s against %s, live, and the recording.", target, o.Oracle.Short())
	}
}

// Dir is the directory that is being written, still under its temporary name.
func (r *Run) Dir() string { return r.dir }

// ID is the name that the run directory will have.
func (r *Run) ID() string { return r.id }

// Replay returns the command that replays a case of this run.
func (r *Run) Replay(name, mode string, seed uint64) string {
	cmd := "replay"
	if r.opts.Command == "control" {
		cmd = "control"
	}
	return ReplayCommand(Replay{
		Command: cmd, Case: name, Mode: mode, Seed: seed, Oracle: r.opts.OracleFlag, Target: r.opts.TargetFlag,
		Flags: Flags(r.opts.Baseline, r.opts.AllowNet) + quoteAll(r.opts.TargetFlags),
	})
}

// Add writes a case's log line and, unless it passed or was skipped, its directory. For a flaky case, the directory holds the first
// attempt. A write error is returned by the first call that meets it, and again by [Run.Finish]. The entry counts in the summary either
// way.
func (r *Run) Add(res *verdict.Result) (CaseEntry, error) {
	entry := Entry(res, r.Replay(res.Case, res.Mode, res.Seed), nil)
	entry.BuiltIn = r.opts.BuiltIn && !isFile(res.Case)
	return r.add(res, entry, r.writeArtifacts)
}

// Alone returns a summary that has only one entry of the run, with its causes.
func (r *Run) Alone(entry CaseEntry) *Summary {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.summary
	s.Cases = []CaseEntry{entry}
	s.Causes = MergeCauses(slices.DeleteFunc(slices.Clone(r.causes), func(c CauseEntry) bool { return c.Case != entry.Case }))
	return &s
}

// add takes a result with its entry. write writes its files, and returns their names.
func (r *Run) add(res *verdict.Result, entry CaseEntry, write func(*verdict.Result, *CaseEntry) []string) (CaseEntry, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.failed
	logged, forgiven := *res, entry.forgive(r.opts.Policy)
	if why := res.Flaky(); why != "" {
		if r.summary.Unsteady == nil {
			r.summary.Unsteady = map[string]string{}
		}
		r.summary.Unsteady[res.Case] = why
	}
	if forgiven {
		logged.Verdict, logged.NotRun = entry.Verdict, false
		logged.Causes = slices.DeleteFunc(slices.Clone(res.Causes), func(v verdict.Cause) bool { return !entry.accepts(v.Key) })
	}
	firstCause := len(r.causes)
	entry.Causes = r.causes.add(&logged, entry.ReplayCmd)
	if !r.omits || !entry.private() {
		entry.Artifacts = write(res, &entry)
		r.writeLine(NewLine(&logged, r.summary.Witness, entry.ReplayCmd, entry.Artifacts))
	}
	r.summary.Cases = append(r.summary.Cases, entry)
	ownbug.Keep(map[string]any{"result": &entry, "causes": r.causes[firstCause:]})
	r.inputs[res.Case] = digest(res.CaseText)
	if before == nil {
		return entry, r.failed
	}
	return entry, nil
}

func (r *Run) writeLine(l Line) {
	l.Seal = cmp.Or(l.Seal, r.opts.Seal) // a merged line keeps its own
	if _, err := r.log.Write(l.Append(nil)); err != nil {
		r.fail("log.jsonl", err)
	}
}

// writeArtifacts writes the files that a result calls for, and returns their names.
func (r *Run) writeArtifacts(res *verdict.Result, entry *CaseEntry) []string {
	switch samples := res.Trials.Text(false); {
	case res.Flaky() != "":
		first, attempt := Entry(res.Again.First, entry.ReplayCmd, nil), *res.Again.First
		attempt.Trials = res.Trials
		return r.writeCase(&attempt, &first)
	case res.Verdict != verdict.Pass && res.Verdict != verdict.Skip || res.SetupFailed():
		return r.writeCase(res, entry)
	case samples != nil:
		if name := path.Join(r.caseDir(CaseFolder(res.Case, res.Mode)), outcome.TrialsFile); r.write(name, samples) {
			return []string{name}
		}
	}
	return []string{}
}

// writeCase writes the directory of a case and returns the files in it.
func (r *Run) writeCase(res *verdict.Result, entry *CaseEntry) []string {
	caseDir := r.caseDir(CaseFolder(res.Case, res.Mode))
	refs := []string{}
	files, err := CaseFiles(res, entry)
	if err != nil {
		r.fail(path.Join(caseDir, "bus.pcapng"), err)
	}
	for _, f := range files {
		name := path.Join(caseDir, f.Name)
		if r.write(name, f.Data) {
			refs = append(refs, name)
		}
	}
	return refs
}

// CaseFolder is where a run keeps the files of a case, relative to its directory.
func CaseFolder(name, mode string) string { return path.Join("cases", safePath(name), safeName(mode)) }

// caseDir returns the name for a case's directory, numbered if an earlier result has used it.
func (r *Run) caseDir(name string) string {
	if r.caseDirs[name]++; r.caseDirs[name] > 1 {
		return fmt.Sprintf("%s-%d", name, r.caseDirs[name])
	}
	return name
}

// File is a piece of evidence.
type File struct {
	Name string // without a directory
	Data []byte
}

// CaseFiles returns the nonempty artifacts of a case: the case, the diff, the transcripts, every node's log and nodes.conf, and the
// traffic. An error concerns only the traffic; the other files are still returned.
func CaseFiles(res *verdict.Result, entry *CaseEntry) ([]File, error) {
	var out []File
	add := func(name string, data []byte) {
		if len(data) > 0 {
			out = append(out, File{name, data})
		}
	}
	add("repro.case", res.CaseText)
	for _, s := range res.Singles {
		add(safeName(s.Name), s.Text)
	}
	add("diff.txt", []byte(DiffText(entry)+singlesText(res.Singles)))
	add(outcome.TrialsFile, res.Trials.Text(OmitsShipped()))
	for _, w := range []verdict.Source{verdict.Oracle, verdict.Target} {
		side := res.Sides[w]
		if side == nil {
			continue
		}
		add(string(w)+".txt", side.Transcript)
		for _, n := range sortedKeys(side.NodeLogs) {
			add(fmt.Sprintf("%s-%s.log", w, safeName(n)), []byte(side.NodeLogs[n]))
		}
		for _, n := range sortedKeys(side.NodesConf) {
			add(fmt.Sprintf("%s-%s.nodes.conf", w, safeName(n)), side.NodesConf[n])
		}
		for _, n := range sortedKeys(side.Ledgers) {
			add(fmt.Sprintf("%s-%s.hardened.jsonl", w, safeName(n)), side.Ledgers[n])
		}
	}
	pcap, err := Capture(res.Sides)
	add("bus.pcapng", pcap)
	return out, err
}

// WriteFile adds a file to the run directory. name is a slash-separated path inside it.
func (r *Run) WriteFile(name string, data []byte) error {
	if !filepath.IsLocal(filepath.FromSlash(name)) {
		return fmt.Errorf("evidence: %q is not a path inside the run directory", name)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.write(name, data) {
		return r.failed
	}
	return nil
}

// Finish writes the run-level files, gives the directory its name and points
// "latest" at it. It returns the final directory and the summary. On an error
// the directory is the temporary one, which is kept; the summary is complete.
//
// extra, if not nil, may alter the summary before it is written (the exit code of
// a run that failed for another reason, Interrupted).
func (r *Run) Finish(extra func(*Summary)) (dir string, s *Summary, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s = &r.summary
	s.DurationMS = millis(r.opts.Now().Sub(r.started))
	s.sort()
	s.count()
	s.Causes = Suspect(s.Cases).Rank(r.causes)
	if extra != nil {
		extra(s)
	}
	if r.omits {
		// The fuzzers' results are no selected cases, and the rest of a stopped run has them besides those that were left.
		selected := slices.DeleteFunc(sortedKeys(r.inputs), overview.IsOfFuzzer)
		s.CaseSet = caseSet(slices.Concat(selected, s.NotRun))
		r.publish()
	}
	if err := r.log.Close(); err != nil {
		r.fail("log.jsonl", err)
	}
	if unlock, err := fileutil.Lock(r.opts.Dir); err != nil { // another run may be choosing its name
		r.fail("", err)
	} else {
		defer unlock()
	}
	id, err := r.finalName()
	if err != nil {
		r.fail(r.id, err)
	} else {
		r.id, s.RunID = id, id
	}
	r.writeJSON("summary.json", s)
	r.render("junit.xml", func(s *Summary) ([]byte, error) {
		var b bytes.Buffer
		err := WriteJUnit(&b, s)
		return b.Bytes(), err
	})
	r.render("report.html", r.opts.Render)
	r.render("summary.md", r.opts.Markdown)
	if r.opts.Table != nil {
		for _, f := range r.opts.Table(s) {
			r.write(f.Name, f.Data)
		}
	}
	if s.Offer != nil {
		r.write(OfferFile, []byte(s.Offer.Text()))
	}
	r.writeJSON("env.json", environment(r.opts))
	r.writeJSON("repro.lock", r.lock())
	if r.failed == nil { // otherwise the directory stays unfinished
		if err := r.opts.Start.keeper.Remove(); err != nil {
			r.fail(mark.File, err)
		}
	}
	r.writeManifest()
	if r.failed != nil {
		return r.dir, s, r.failed
	}
	final := filepath.Join(r.opts.Dir, r.id)
	if err := os.Rename(r.dir, final); err != nil {
		r.fail("", err)
		return r.dir, s, r.failed
	}
	r.dir = final
	if err := fileutil.PointLatest(r.opts.Dir, r.id); err != nil {
		return final, s, fmt.Errorf("evidence: %s is complete, but: %w", final, err)
	}
	return final, s, nil
}

// render writes a page made from the summary, unless page is nil.
func (r *Run) render(name string, page func(*Summary) ([]byte, error)) {
	if page == nil {
		return
	}
	if text, err := page(&r.summary); err != nil {
		r.fail(name, err)
	} else {
		r.write(name, text)
	}
}

// finalName is the id, or the id with a number if a run of the same second has it.
func (r *Run) finalName() (string, error) {
	for n := 1; ; n++ {
		id := r.id
		if n > 1 {
			id = fmt.Sprintf("%s-%d", r.id, n)
		}
		_, err := os.Lstat(filepath.Join(r.opts.Dir, id))
		switch {
		case errors.Is(err, os.ErrNotExist):
			return id, nil
		case err != nil:
			return "", err
		}
	}
}
