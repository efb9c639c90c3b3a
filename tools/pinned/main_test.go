package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestDroppedReleaseIsSkippedVisibly(t *testing.T) {
	oracletest.DebianMovedOn(t)
	var out strings.Builder
	err := run(t.Context(), []string{"valkey@9.1", "/no/such", "command"}, &out)
	if err != nil || !strings.Contains(out.String(), "SKIPPED for want of valkey 9.1.2: /no/such command") {
		t.Errorf("with a command: %v\n%s", err, &out)
	}
	out.Reset()
	if err := run(t.Context(), nil, &out); err != nil || !strings.Contains(out.String(), "SKIPPED for want of redis 8.6.3: every test") {
		t.Errorf("without a command: %v\n%s", err, &out)
	}
	t.Setenv("SLOTDIFF_DEBIAN_MIRROR", "file:"+filepath.Join(t.TempDir(), "typo"))
	if err := run(t.Context(), nil, &out); err == nil {
		t.Error("a mirror that does not exist is no error")
	}
}

func TestCommandDecides(t *testing.T) {
	longtest.Slow(t)
	oracletest.Release(t, "redis", "8.6")
	for command, passes := range map[string]bool{"true": true, "false": false} {
		if err := run(t.Context(), []string{"redis@8.6", command}, t.Output()); (err == nil) != passes {
			t.Errorf("%s: %v", command, err)
		}
	}
}
