package replay

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Findings returns the folders to replay for a campaign with several findings, the worst first. These are the findings that count against the
// target or, if there are none, the unclear ones. It returns nil for any other argument, which is left to [Find].
func Findings(dir string) (folders []string) {
	if !IsEvidence(dir) {
		return nil
	}
	records, _ := recordsOf(dir) // Find reports the error
	if records = failures(records); len(records) < 2 {
		return nil
	}
	type finding struct {
		triage.Finding
		folder string
	}
	var confirmed, unclear []finding
	for _, r := range records {
		if !r.Finding || filepath.Join(r.File, "..", "..") != filepath.Join(records[0].File, "..", "..") {
			return nil
		}
		// Resolve the link "latest" at once. The replay of a trace or a schedule is a campaign itself, and moves that link.
		folder, err := filepath.EvalSymlinks(filepath.Dir(r.File))
		if err != nil { // the user may delete a finding
			continue
		}
		f := finding{folder: folder}
		if text, err := readText(filepath.Join(folder, findingFile)); err != nil || json.Unmarshal(text, &f.Finding) != nil {
			return nil
		}
		switch f.Outcome() {
		case outcome.Different, outcome.Unasked:
			confirmed = append(confirmed, f)
		case outcome.Unconfirmed, outcome.Rare:
			unclear = append(unclear, f)
		}
	}
	if confirmed == nil {
		confirmed = unclear
	}
	slices.SortStableFunc(confirmed, func(a, b finding) int { return cmp.Compare(a.Severity(), b.Severity()) })
	for _, f := range confirmed {
		folders = append(folders, f.folder)
	}
	return folders
}
