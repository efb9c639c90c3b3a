package evidence

import (
	"encoding/json"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// A valid line passes the schema, and a line with a missing or invalid field does not.
func TestLogSchemaRefuses(t *testing.T) {
	good := func() map[string]any {
		var m map[string]any
		l := NewLine(result(verdict.Fail, "x/y"), "redis 8.6.3", "go run ./cmd/slotdiff replay x/y", []string{"cases/x/y/strict/diff.txt"})
		setuptest.Decode(t, l.Append(nil), &m)
		m["seed"] = 7
		return m
	}
	check := func(m map[string]any) error { return validate(LogSchema, must(json.Marshal(m))) }
	if err := check(good()); err != nil {
		t.Fatalf("a good line is refused: %v", err)
	}
	fields := []string{
		"ts_utc", "suite_id", "test_or_scenario_id", "packet_id", "mode", "seed", "input_digest",
		"output_digest", "duration_ms", "outcome", "reason_code", "replay_cmd", "artifact_refs",
	}
	for _, f := range fields {
		m := good()
		delete(m, f)
		if check(m) == nil {
			t.Errorf("a line without %s passes", f)
		}
	}
	for f, v := range map[string]any{
		"ts_utc": "2026-11-23 18:04:05", "suite_id": "x", "test_or_scenario_id": "E003", "packet_id": "FR-P2C-008",
		"mode": "lenient", "seed": -1, "input_digest": "00", "output_digest": "", "duration_ms": -1, "outcome": "ok",
		"reason_code": "", "replay_cmd": "a\nb", "artifact_refs": []string{"/abs"}, "case": "", "witness": "", "more": 1,
	} {
		m := good()
		m[f] = v
		if check(m) == nil {
			t.Errorf("a line with %s = %v passes", f, v)
		}
	}
	m := good()
	m["outcome"] = "pass"
	if check(m) == nil {
		t.Error("a pass with a reason code passes")
	}
}
