package matrix

import "strings"

// meanings explains the words in the name of a column. Those that only select calls have none.
var meanings = map[string]string{
	"own": "any keys are in a slot of this shard", "foreign": "the keys are in a slot of another shard",
	"migrating": "the slot is migrating", "importing": "the slot is being imported", "unassigned": "the slot has no owner",
	"two-slots": "the keys are in two slots of this shard", "two-nodes": "the keys are in the slots of two shards",
	"keys": "the keys exist", "first-key": "only the first key exists", "asking": "after ASKING", "readonly": "after READONLY",
	"resp3": "in RESP3", "multi": "between MULTI and EXEC", "script": "called by a script",
	"beside": "one other client is subscribed and one is blocked",
}

// Explain puts the name of a column into words.
func Explain(name string) string {
	var words []string
	for part := range strings.SplitSeq(name, "+") {
		if meanings[part] != "" {
			words = append(words, meanings[part])
		}
	}
	return strings.Join(words, "; ")
}
