// Command symptoms updates fixtures/symptoms.jsonl from files written by slotdiff calibrate --all --format json.
// Run it from the root of a checkout. Faults that the files lack keep their symptoms; those that left the registry are dropped, as are
// the symptoms in cases that no longer exist.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence/diagnose"
)

func main() {
	text, err := update(os.Args[1:])
	if err == nil {
		err = os.WriteFile("fixtures/symptoms.jsonl", text, 0o644)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "symptoms:", err)
		os.Exit(1)
	}
}

// update returns the new content of the dictionary.
func update(files []string) ([]byte, error) {
	symptoms := map[string]diagnose.Symptoms{}
	for _, m := range diagnose.Builtin() {
		kept := maps.Clone(m.Failed)
		maps.DeleteFunc(kept, func(name, _ string) bool { return catalog.Lacks(name) })
		symptoms[m.Name] = kept
	}
	for _, name := range files {
		if err := read(name, symptoms); err != nil {
			return nil, err
		}
	}
	var out bytes.Buffer
	for _, f := range faults.Faults() {
		if len(symptoms[f.Name]) == 0 || f.Hardened() { // all failures in hardened mode have one reason code
			continue
		}
		entry := diagnose.Fault{Name: f.Name, Scenario: f.Scenario, Doc: f.Doc, Failed: symptoms[f.Name]}
		if err := json.NewEncoder(&out).Encode(entry); err != nil {
			return nil, err
		}
	}
	return out.Bytes(), nil
}

// read replaces the symptoms of the faults in a file.
func read(name string, symptoms map[string]diagnose.Symptoms) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	var sum faults.Summary
	if err := json.Unmarshal(text, &sum); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, o := range sum.Outcomes {
		symptoms[o.Fault] = diagnose.Symptoms{}
		if !o.Detected() {
			continue
		}
		if len(o.Failed) == 0 {
			return fmt.Errorf("%s: %s has no list of failed cases; run calibrate with --all", name, o.Fault)
		}
		for _, f := range o.Failed {
			symptoms[o.Fault][f.Case] = diagnose.Digest(f.Cause)
		}
	}
	return nil
}
