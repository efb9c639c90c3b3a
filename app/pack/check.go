package pack

import (
	"bytes"
	_ "embed" // the schema
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

//go:embed pack.schema.json
var schema []byte

// Check validates the pack of the checkout in root. It returns one line per problem, starting with the file name. The error is for a
// checkout that cannot be read.
func Check(root string) (faults []string, err error) {
	have, err := readFiles(root)
	if err != nil {
		return nil, err
	}
	fault := func(name, format string, args ...any) {
		faults = append(faults, Dir+"/"+name+": "+fmt.Sprintf(format, args...))
	}
	for _, name := range contract.PackFiles() {
		if have[name] == nil {
			fault(name, "is missing")
		}
	}
	changed := checkManifest(have, fault)
	for _, name := range slices.Sorted(maps.Keys(have)) {
		if err := validate(name, have[name]); err != nil {
			fault(name, "does not match its schema: %s", strings.ReplaceAll(err.Error(), "\n", " "))
		}
	}
	made, err := derive(root)
	if err != nil {
		return append(faults, err.Error()), nil
	}
	for _, name := range slices.Sorted(maps.Keys(made)) {
		if have[name] != nil && !changed[name] {
			if at := firstDifference(have[name], made[name]); at != "" {
				fault(name, "is out of date: %s; regenerate it with go generate ./tools/genpack", at)
			}
		}
	}
	if have[profileFile] != nil && !changed[profileFile] {
		reasons, err := staleLever(root, have[profileFile])
		if err != nil {
			return nil, err
		}
		if len(reasons) > 0 {
			fault(profileFile, "the lever's files are stale: %s; run slotdiff lever, then go generate ./tools/genpack",
				strings.Join(reasons, "; "))
		}
	}
	mod, err := readModule(root)
	if err != nil {
		return nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(mod.sums)) {
		if !bytes.Contains(have[legalFile], []byte("| "+path+" |")) {
			fault(legalFile, "does not name the license of %s", path)
		}
	}
	return faults, nil
}

// staleLever returns the reasons why the measurement in a profile does not hold for the checkout in root.
func staleLever(root string, profile []byte) ([]string, error) {
	var measured struct{ Basis *Basis }
	if err := json.Unmarshal(profile, &measured); err != nil {
		return nil, fmt.Errorf("%s: %w", profileFile, err)
	}
	if measured.Basis == nil {
		return []string{"they do not say what was measured"}, nil
	}
	cases, err := scenario.Load(os.DirFS(filepath.Join(root, "cases")))
	if err != nil {
		return nil, err
	}
	now, err := BasisOf(root, cases)
	return measured.Basis.Stale(now), err
}

// checkManifest compares the files with the manifest, and returns those that have changed.
func checkManifest(have map[string][]byte, fault func(name, format string, args ...any)) map[string]bool {
	changed := map[string]bool{}
	text := have[manifestFile]
	if text == nil {
		return changed
	}
	var m evidence.Manifest
	if err := json.Unmarshal(text, &m); err != nil {
		fault(manifestFile, "%v", err)
		return changed
	}
	asListed := map[string][]byte{}
	listed := map[string]bool{manifestFile: true}
	for _, f := range m.Files {
		listed[f.Path] = true
		switch b := have[f.Path]; {
		case b == nil && !slices.Contains(contract.PackFiles(), f.Path):
			fault(f.Path, "is missing")
		case b == nil:
		case digest(b) != f.SHA256 || int64(len(b)) != f.Size:
			changed[f.Path] = true
			fault(f.Path, "has changed: its SHA-256 is %s, and %s has %s", digest(b), manifestFile, f.SHA256)
		default:
			asListed[f.Path] = b
		}
	}
	for _, name := range slices.Sorted(maps.Keys(have)) {
		if !listed[name] {
			fault(name, "is not in %s", manifestFile)
		}
	}
	if len(asListed) == len(m.Files) { // otherwise a changed file already explains the difference
		if at := firstDifference(text, manifest(asListed)); at != "" {
			fault(manifestFile, "has changed: %s", at)
		}
	}
	return changed
}

// validate checks a JSON file against its schema.
func validate(name string, text []byte) error {
	if !strings.HasSuffix(name, ".json") && name != "repro.lock" {
		return nil
	}
	var doc any
	if err := json.Unmarshal(text, &doc); err != nil {
		return err
	}
	var all jsonschema.Schema
	if err := json.Unmarshal(schema, &all); err != nil {
		return err
	}
	all.Ref = "#/$defs/" + name
	s, err := all.Resolve(nil)
	if err != nil {
		return err
	}
	return s.Validate(doc)
}

// firstDifference is the first line in which two texts differ, with its number; "" if they are equal.
func firstDifference(have, want []byte) string {
	a, b := strings.Split(string(have), "\n"), strings.Split(string(want), "\n")
	for i := range max(len(a), len(b)) {
		line := func(l []string) string {
			if i >= len(l) {
				return "nothing"
			}
			return fmt.Sprintf("%q", strings.TrimSpace(l[i]))
		}
		if i >= len(a) || i >= len(b) || a[i] != b[i] {
			return fmt.Sprintf("line %d is %s, want %s", i+1, line(a), line(b))
		}
	}
	return ""
}
