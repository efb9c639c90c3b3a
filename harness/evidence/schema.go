package evidence

import _ "embed" // the schemas

// The JSON Schemas (2020-12) of one line of log.jsonl, and of summary.json.
var (
	//go:embed log.schema.json
	LogSchema []byte
	//go:embed summary.schema.json
	SummarySchema []byte
)
