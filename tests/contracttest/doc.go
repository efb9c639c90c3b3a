// Package contracttest runs contract FR-P2C-007 as tests: a property of the bundled node's code for each of U001-U012, and the cases of
// each of E001-E012, in both modes.
//
//	go test ./... -run FR_P2C_007             # all
//	go test ./... -run FR_P2C_007_STRICT      # a mode
//	go test ./... -run FR_P2C_007_STRICT/U003 # one
//
// Such a run writes its log to artifacts/runs. The package exports nothing.
package contracttest
