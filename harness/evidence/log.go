package evidence

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Line is one line of log.jsonl. The first thirteen fields are those of contract FR-P2C-007. The last two name the case within its scenario
// and the source of the expected answers.
type Line struct {
	TSUTC            string          `json:"ts_utc"`
	SuiteID          string          `json:"suite_id"`
	TestOrScenarioID string          `json:"test_or_scenario_id"`
	PacketID         string          `json:"packet_id"`
	Mode             string          `json:"mode"`
	Seed             uint64          `json:"seed"`
	InputDigest      string          `json:"input_digest"`
	OutputDigest     string          `json:"output_digest"`
	DurationMS       int64           `json:"duration_ms"`
	Outcome          verdict.Verdict `json:"outcome"`
	ReasonCode       string          `json:"reason_code"` // empty unless outcome is fail or known
	ReplayCmd        string          `json:"replay_cmd"`
	ArtifactRefs     []string        `json:"artifact_refs"` // relative to the run directory
	Case             string          `json:"case"`
	Witness          string          `json:"witness"` // "redis 8.6.3", or "recorded redis 8.6.3"
	// Seal proves to the user who made the run that the programs in ReplayCmd are that user's. It is empty if there are none.
	Seal string `json:"seal,omitempty"`
}

// timeFormat is RFC 3339 in UTC with milliseconds.
const timeFormat = "2006-01-02T15:04:05.000Z"

// NewLine makes the log line of a result. reference is the source of the expected answers, such as "redis 8.6.3".
func NewLine(res *verdict.Result, reference, replay string, refs []string) Line {
	return Line{
		TSUTC:            res.Started.UTC().Format(timeFormat),
		SuiteID:          contract.SuiteE2E,
		TestOrScenarioID: res.Scenario,
		PacketID:         contract.Packet,
		Mode:             res.Mode,
		Seed:             res.Seed,
		InputDigest:      res.InputDigest,
		OutputDigest:     res.OutputDigest,
		DurationMS:       millis(res.Duration),
		Outcome:          res.Verdict,
		ReasonCode:       res.Reason,
		ReplayCmd:        replay,
		ArtifactRefs:     nonNil(refs),
		Case:             res.Case,
		Witness:          reference,
	}
}

// Append appends the line as JSON, with a newline.
func (l Line) Append(b []byte) []byte {
	return append(b, marshal(l, "")...)
}

// marshal returns JSON with a trailing newline. It does not escape <, > and &, because people read these files and masks look like <ms>.
func marshal(v any, indent string) []byte {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		panic(err) // our own types always marshal
	}
	return buf.Bytes()
}

// millis rounds up, so that nothing that took time shows as zero.
func millis(d time.Duration) int64 {
	return int64((d + time.Millisecond - 1) / time.Millisecond)
}
