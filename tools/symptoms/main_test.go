package main

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/evidence/diagnose"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestDictionaryFollowsTheRegistry(t *testing.T) {
	if text, err := update(nil); err != nil || !bytes.Equal(text, fixtures.Symptoms) {
		t.Errorf("fixtures/symptoms.jsonl is stale (%v); run go run ./tools/symptoms", err)
	}
}

func TestUpdate(t *testing.T) {
	with := func(fields string) (string, error) {
		name := setuptest.Write(t, filepath.Join(t.TempDir(), "all.json"), `{"outcomes":[{"fault":"votes-add-up","case":"x/y"`+fields+`}]}`)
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
