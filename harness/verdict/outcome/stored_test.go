package outcome

import (
	"encoding/json"
	"maps"
	"testing"
)

func TestRetiredOutcomesAreRead(t *testing.T) {
	var stored struct {
		Steps  Tally
		Ruling Outcome
	}
	text := `{"Steps": {"equal": 5, "new-case": 2, "skipped": 1, "old-baseline": 4}, "Ruling": "unreduced"}`
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		t.Fatal(err)
	}
	if want := (Tally{Equal: 5, Skipped: 3, BuiltInBaseline: 4}); !maps.Equal(stored.Steps, want) || stored.Ruling != Different {
		t.Errorf("got %+v", stored)
	}
}
