package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/diagnose"
)

func TestDictionaryFollowsTheRegistry(t *testing.T) {
	if text, err := update(nil); err != nil || !bytes.Equal(text, fixtures.Symptoms) {
		t.Errorf("fixtures/symptoms.jsonl is stale (%v); run go run ./internal/symptoms", err)
	}
}

func TestUpdate(t *testing.T) {
	with := func(fields string) (string, error) {
		name := filepath.Join(t.TempDir(), "all.json")
		if err := os.WriteFile(name, []byte(`{"outcomes":[{"fault":"votes-add-up","case":"x/y"`+fields+`}]}`), 0o600); err != nil {
			t.Fatal(err)
		}
		text, err := update([]string{name})
		return string(text), err
	}
	text, err := with(`,"failed":[{"case":"x/y","cause":"z"}]`)
	if err != nil || !strings.Contains(text, `{"x/y":"`+diagnose.Digest("z")+`"}`) || strings.Count(text, "\n") != len(diagnose.Builtin()) {
		t.Errorf("want one entry replaced and the others kept; error: %v", err)
	}
	if _, err := with(""); err == nil || !strings.Contains(err.Error(), "--all") {
		t.Errorf("a file written without --all: %v", err)
	}
}
