package mask

import "strings"

var migrationKind = []string{"CLUSTER MIGRATION"}

var migrationMasks = []Mask{
	{
		Name: "migration-task", Field: "the id of a task that CLUSTER MIGRATION IMPORT starts",
		Reason: "A node generates a random id.",
		Kinds:  migrationKind,
		Before: `"f22e3f673e70b0d2f8e59dba0b942bf19bdcc3c8"`,
		After:  `"<task>"`,
		Leaves: "*1\n  *2\n    \"id\"\n    \"$a.task\"",
		apply: func(lines []string) []string {
			if len(lines) == 1 &&
				(isHexID(strings.Trim(lines[0], `"`)) || strings.HasPrefix(lines[0], `"$`) && strings.Contains(lines[0], ".task")) {
				lines[0] = `"<task>"`
			}
			return lines
		},
	},
	taskNumber("create_time", "Unix time in milliseconds."),
	taskNumber("start_time", "Unix time in milliseconds."),
	taskNumber("end_time", "Unix time in milliseconds."),
	taskNumber("write_pause_ms", "The length of the pause depends on the machine."),
}

// taskNumber hides a time in the status of a slot migration. It keeps -1, which means "not yet".
func taskNumber(key, reason string) Mask {
	const placeholder = ":<ms>"
	return Mask{
		Name: "migration-" + strings.ReplaceAll(key, "_", "-"), Field: key + " of a slot migration",
		Reason: reason,
		Kinds:  migrationKind,
		Before: "*1\n  *2\n    \"" + key + "\"\n    :1795458148913",
		After:  "*1\n  *2\n    \"" + key + "\"\n    " + placeholder,
		Leaves: "*1\n  *2\n    \"" + key + "\"\n    :-1",
		apply:  eachMember(key, placeholder, isInteger),
	}
}
