package calibrate

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/app/calibrate/tape"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// trace records what one case does on the node without a fault: which sites it reaches, and the tapes of its nodes. A site is the place in the code that a
// fault or a mutant changes.
type trace struct {
	sites []byte // byte n is 1 if the case reaches site n
	dir   string // holds the tapes of its nodes, and sitesFile
}

// sitesFile is written last, so a trace that has it is complete.
const sitesFile = "sites"

// cacheIn keeps the executable and its traces below dir, for later runs.
func (e *engine) cacheIn(dir string) (err error) {
	if e.cacheDir, err = filepath.Abs(filepath.Join(dir, "build")); err != nil {
		return err
	}
	return os.MkdirAll(e.cacheDir, 0o755)
}

// digestName matches a result of [digest]. The cache lies next to the file of --record, so anything else in it may be the user's.
var digestName = lazyre.New(`^[0-9a-f]{12}$`)

// tracesDir returns the directory for the traces of this executable, and removes those of others.
func (e *engine) tracesDir() (string, error) {
	program, err := os.ReadFile(e.exe)
	if err != nil {
		return "", err
	}
	parent := filepath.Dir(e.cacheDir)
	dir := filepath.Join(parent, digest(program))
	list, err := os.ReadDir(parent)
	for _, entry := range list {
		if old := filepath.Join(parent, entry.Name()); old != dir && entry.IsDir() && digestName.MatchString(entry.Name()) {
			err = errors.Join(err, os.RemoveAll(old))
		}
	}
	return dir, err
}

// traceCases fills in e.traces from the cache, and runs the cases that the cache lacks. sites is the number of sites in the executable.
func (e *engine) traceCases(ctx context.Context, sites int) (err error) {
	scratch, _, err := rundir.OpenOnDisk()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, scratch.Close()) }()
	dir, err := e.tracesDir()
	if err != nil {
		return err
	}
	e.traces = map[string]*trace{}
	missing := make(chan *scenario.Case, len(e.Cases))
	for _, i := range suite.LongestFirst(e.Cases) {
		c := e.Cases[i]
		t := &trace{dir: filepath.Join(dir, digestOfCases(c))}
		if t.sites, err = os.ReadFile(filepath.Join(t.dir, sitesFile)); err != nil {
			missing <- c
		}
		e.traces[c.Name()] = t
	}
	close(missing)
	group, ctx := errgroup.WithContext(ctx)
	for i := range min(len(missing), 8*resources.CPUs()) {
		group.Go(func() error {
			return e.traceWorker(ctx, filepath.Join(scratch.Path(), strconv.Itoa(i)), sites, missing)
		})
	}
	return group.Wait()
}

// traceWorker traces one case at a time, because all nodes of its driver mark their sites in the same file.
func (e *engine) traceWorker(ctx context.Context, dir string, sites int, cases <-chan *scenario.Case) (err error) {
	tapes, file := filepath.Join(dir, "tapes"), filepath.Join(dir, sitesFile)
	if err := os.MkdirAll(tapes, 0o700); err != nil {
		return err
	}
	zero := make([]byte, sites)
	if err := os.WriteFile(file, zero, 0o600); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	node, err := bundled.OpenProgram(ctx, e.exe, []string{planted.ReachEnv + "=" + file, planted.TapeEnv + "=" + tapes}, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	for c := range cases {
		if _, err := f.WriteAt(zero, 0); err != nil {
			return err
		}
		e.run(ctx, subject{Driver: node}, c)
		if err := ctx.Err(); err != nil {
			return err
		}
		t := e.traces[c.Name()]
		t.sites = make([]byte, sites)
		if _, err := f.ReadAt(t.sites, 0); err != nil {
			return err
		}
		if err := t.save(tapes); err != nil {
			return err
		}
	}
	return nil
}

// save moves the tapes in a directory to the cache, and writes the sites.
func (t *trace) save(tapes string) error {
	if err := os.MkdirAll(t.dir, 0o755); err != nil {
		return err
	}
	list, err := filepath.Glob(filepath.Join(tapes, "*"))
	if err != nil {
		return err
	}
	for _, name := range list {
		text, err := os.ReadFile(name) // the directories may be on different file systems
		if err == nil {
			err = os.WriteFile(filepath.Join(t.dir, filepath.Base(name)), text, 0o600)
		}
		if err = errors.Join(err, os.Remove(name)); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(t.dir, sitesFile), t.sites, 0o600)
}

// affected returns the cases that reach a fault's code. For a fault in the node's core, it leaves out the cases whose tapes replay with the same effects
// despite the fault.
func (e *engine) affected(ctx context.Context, number int, inCore bool) (out []*scenario.Case, err error) {
	for _, c := range e.Cases {
		t := e.traces[c.Name()]
		if t.sites[number] == 0 {
			continue
		}
		if inCore {
			differ, err := e.replayer.compare(ctx, number, []string{t.dir})
			if err != nil || differ == nil {
				return e.Cases, err
			}
			if differ[0] == tape.None {
				continue
			}
		}
		out = append(out, c)
	}
	return out, nil
}

// digestOfCases does not depend on the order of the cases.
func digestOfCases(cases ...*scenario.Case) string {
	var texts []string
	for _, c := range cases {
		texts = append(texts, c.Name()+"\n"+string(scenario.Format(c)))
	}
	slices.Sort(texts)
	return digest([]byte(strings.Join(texts, "\n")))
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:6])
}
