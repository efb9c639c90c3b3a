package contracttest

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// root is the path from this package to the module root.
const root = "../.."

// logged are the lines of this process, and the files that they name.
type logged struct {
	mu     sync.Mutex
	lines  []byte
	files  []evidence.File
	failed bool
}

var kept logged

var schema = sync.OnceValues(func() (*jsonschema.Resolved, error) {
	var s jsonschema.Schema
	if err := json.Unmarshal(evidence.LogSchema, &s); err != nil {
		return nil, err
	}
	return s.Resolve(nil)
})

// add logs a line, also to the test. A line that does not conform to the contract fails the test.
func (k *logged) add(t *testing.T, l evidence.Line, start time.Time, took time.Duration, files []evidence.File) {
	t.Helper()
	l.TSUTC = start.UTC().Format("2006-01-02T15:04:05.000Z")
	l.DurationMS = took.Milliseconds() + 1
	l.ArtifactRefs = []string{}
	for _, f := range files {
		l.ArtifactRefs = append(l.ArtifactRefs, f.Name)
	}
	text := l.Append(nil)
	t.Logf("%s", bytes.TrimSpace(text))
	s, err := schema()
	if err != nil {
		t.Fatal(err)
	}
	var doc any
	err = json.Unmarshal(text, &doc)
	if err == nil {
		err = s.Validate(doc)
	}
	if err != nil {
		t.Errorf("the line of the log: %v", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lines = append(k.lines, text...)
	k.files = append(k.files, files...)
	k.failed = k.failed || l.Outcome == verdict.Fail
}

// write creates the run directory if the contract was selected by name or something failed, so that a passing go test ./... leaves nothing
// behind.
func (k *logged) write() error {
	asked := strings.Contains(flag.Lookup("test.run").Value.String(), "FR_P2C_007")
	if len(k.lines) == 0 || !asked && !k.failed {
		return nil
	}
	runs := filepath.Join(root, filepath.FromSlash(evidence.DefaultDir))
	if err := os.MkdirAll(runs, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(runs, time.Now().UTC().Format("20060102T150405Z")+"-contract-")
	if err != nil {
		return err
	}
	errs := []error{os.Chmod(dir, 0o755)}
	for _, f := range append(k.files, evidence.File{Name: "log.jsonl", Data: k.lines}) {
		name := filepath.Join(dir, filepath.FromSlash(f.Name))
		errs = append(errs, os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, f.Data, 0o644))
	}
	return errors.Join(errs...)
}

// replayTest is the command that runs one test of this package again, from the root of the module.
func replayTest(name string) string {
	parts := strings.Split(name, "/")
	for i, p := range parts {
		parts[i] = "^" + p + "$"
	}
	return "go test ./tests/contracttest -run '" + strings.Join(parts, "/") + "' -seed " + itoa(int(*seed))
}
