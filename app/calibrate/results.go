package calibrate

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// ReadResults reads the output of calibrate --format json, and returns for each fault its scenario and whether it was caught.
func ReadResults(file string) (out []contract.Fault, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var sum faults.Summary
	if err := json.Unmarshal(text, &sum); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(sum.Outcomes) == 0 {
		return nil, fmt.Errorf("%s has no outcomes; want the output of slotdiff calibrate --format json", file)
	}
	scenarios := map[string]string{}
	for _, f := range append(faults.Faults(), RelayFaults()...) {
		scenarios[f.Name] = f.Scenario
	}
	for _, o := range sum.Outcomes {
		if scenarios[o.Fault] == "" {
			return nil, fmt.Errorf("%s: the fault %q no longer exists; run slotdiff calibrate again", file, o.Fault)
		}
		out = append(out, contract.Fault{Scenario: scenarios[o.Fault], Caught: o.Detected()})
	}
	return out, nil
}
