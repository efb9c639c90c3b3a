package contract

import "github.com/slotdiff/slotdiff/internal/fallback"

// Card is the contract's recommendation card, with its other global parameters: losses, log fields, the optimization lever and the evidence
// files.
type Card struct {
	SchemaVersion int    `json:"schema_version"`
	PacketID      string `json:"packet_id"`
	ClaimID       string `json:"claim_id"`
	EvidenceID    string `json:"evidence_id"`
	// Hotspots are the anchors that the claim rests on.
	Hotspots   []string `json:"hotspot_evidence"`
	Sections   []string `json:"graveyard_sections"`
	Comparator string   `json:"baseline_comparator"`
	Score      float64  `json:"ev_score"`
	Tier       string   `json:"priority_tier"`
	Wedge      string   `json:"adoption_wedge"`
	// Defaults are the default behaviors of the modes.
	Defaults   map[string]string `json:"budgeted_mode_defaults"`
	Exhaustion Exhaustion        `json:"exhaustion"`
	// Loss is what an action costs in a state.
	Loss        map[string]map[string]int `json:"loss_matrix"`
	Calibration Calibration               `json:"calibration"`
	Suites      []string                  `json:"suite_ids"`
	LogFields   []string                  `json:"log_fields"`
	Rows        []CardRow                 `json:"rows"`
	Lever       string                    `json:"lever"`
	Files       []string                  `json:"files"`
	Replay      []string                  `json:"replay_commands"`
}

// Exhaustion is what happens when a budget of hardened mode is used up.
type Exhaustion struct {
	Behaviour string `json:"behaviour"`
	Reason    string `json:"reason_code"`
}

// Calibration is the detection rate that the adversarial suite must reach, and the fallback if it does not.
type Calibration struct {
	MissedBelow float64 `json:"false_negatives_below"`
	Windows     int     `json:"fallback_after_breached_windows"`
	UnsafeAt    float64 `json:"fallback_at_p_s2"`
}

// CardRow names what belongs to a row.
type CardRow struct {
	ID       string `json:"id"`
	Class    Class  `json:"class"`
	Unit     string `json:"unit_test"`
	Scenario string `json:"scenario"`
	Reason   string `json:"reason_code"`
}

// PackFiles returns the evidence files that the contract requires, and the card.
func PackFiles() []string {
	return []string{
		"LEGAL.md", "baseline_profile.json", "contract_card.json", "env.json", "isomorphism_report.md", "lever_selection.md",
		"manifest.json", "post_profile.json", "repro.lock",
	}
}

// LogFields are the fields that every line of a log has.
func LogFields() []string {
	return []string{
		"ts_utc", "suite_id", "test_or_scenario_id", "packet_id", "mode", "seed", "input_digest", "output_digest", "duration_ms", "outcome",
		"reason_code", "replay_cmd", "artifact_refs",
	}
}

// ReplayCommands returns the commands that run the contract's unit tests and scenarios: in both modes, and in each.
func ReplayCommands() []string {
	return []string{
		"go test ./... -run FR_P2C_007", "go test ./... -run FR_P2C_007_STRICT", "go test ./... -run FR_P2C_007_HARDENED",
	}
}

// NewCard returns the contract's card.
func NewCard() Card {
	c := Card{
		SchemaVersion: 1, PacketID: Packet, ClaimID: Packet + "-CLAIM-01", EvidenceID: Packet + "-EVID-LEGACY-CLUSTER-001",
		Hotspots: []string{"A03", "A16", "A29"}, Sections: []string{"AG-DET-04", "AG-NET-06", "AG-SEC-11"},
		Comparator: "Redis 8.6: cluster.c, cluster_legacy.c, cluster_asm.c, server.c",
		Score:      2.8, Tier: "S",
		Wedge:      "slot owner and redirects first, then state and failover, then atomic slot migration",
		Defaults:   map[string]string{"strict": "fail closed", "hardened": "bounded defenses of allowlisted classes only"},
		Exhaustion: Exhaustion{"as strict mode: fail closed", ReasonBudgetExhausted},
		Loss: map[string]map[string]int{
			"S0": {"A0": 0, "A1": 1, "A2": 7}, "S1": {"A0": 8, "A1": 2, "A2": 4}, "S2": {"A0": 10, "A1": 8, "A2": 1},
		},
		Calibration: Calibration{MissedBelow: fallback.BreachAt, Windows: fallback.Breaches, UnsafeAt: fallback.UnsafeAt},
		Suites:      []string{SuiteUnit, SuiteE2E}, LogFields: LogFields(),
		Lever: "LEV-007-01", Files: PackFiles(), Replay: ReplayCommands(),
	}
	for _, r := range rows {
		c.Rows = append(c.Rows, CardRow{r.ID, r.Class, r.Unit, r.Scenario, r.Reason})
	}
	return c
}
