package calibrate

// Files of atomic slot migration.
const (
	asmFile    = "node/asm/manager.go"
	asmImport  = "node/asm/import.go"
	asmMigrate = "node/asm/migrate.go"
)

// migrations are faults of atomic slot migration: row B11.
var migrations = []Fault{
	{"all-writes-are-sent", "The destination gets the writes of all slots.", "E011", S2, []Edit{{
		asmMigrate, `case t.Slots.Has(uint16(of)):`, `case of >= 0:`,
	}}},
	{"own-slots-are-imported", "A node imports slots that it owns.", "E011", S1, []Edit{{
		asmImport, "if source == m.node.ID() {\n\t\treturn \"\", \"this node", "if false {\n\t\treturn \"\", \"this node",
	}}},
	{"import-beside-open-slots", "A migration begins while slots are migrated key by key.", "E011", S1, []Edit{{
		asmFile, `if m.node.Resharding() {`, `if false {`,
	}}},
	{"import-from-two-nodes", "One import takes slots of several nodes.", "E011", S2, []Edit{{
		asmFile, `case source != owner:`, `case false:`,
	}}},
	{"cancelled-migration-goes-on", "CLUSTER MIGRATION CANCEL counts the task and does not end it.", "E011", S2, []Edit{{
		asmFile, "\tm.cancel(m.task, reason)\n\treturn 1", "\treturn 1",
	}}},
	{"writes-go-on-in-the-handoff", "Writes are not paused while the last of them are sent.", "E011", S2, []Edit{{
		asmMigrate, "\tm.do(PauseWrites{})\n", "",
	}}},
	{"writes-wait-after-the-handoff", "Writes stay paused after the slots have moved.", "E011", S2, []Edit{{
		asmFile, "\t\tm.do(ResumeWrites{})\n", "",
	}}},
	{"handoff-has-no-end", "Writes wait for a destination that does not take the slots, however long.", "E011", S2, []Edit{{
		asmMigrate, `if m.now-t.paused >= m.node.Settings().PauseTimeout {`, `if t.paused < 0 {`,
	}}},
	{"handoff-without-waiting", "The handoff begins although the destination is far behind.", "E011", S1, []Edit{{
		asmMigrate, ` || s.applied+lag < s.sent ||`, ` ||`,
	}}},
	{"failed-import-is-given-up", "An import that failed is not tried again.", "E011", S1, []Edit{{
		asmImport, `case t.State == Failed && second:`, `case t.State == Failed && second && t.Retries < 0:`,
	}}},
	{"keys-stay-with-the-source", "The source keeps its keys after the slots have moved.", "E011", S2, []Edit{{
		asmFile, "\t\tm.completed(t)\n\t\tm.Schedule(&t.Slots)\n", "\t\tm.completed(t)\n",
	}}},
	{"lost-slots-go-on-migrating", "A migration goes on although another node has taken the slots.", "E011", S2, []Edit{{
		asmFile, "\t\tm.cancel(t, \"slots configuration updated\")\n\t\tm.logf(true, ", "\t\tm.logf(true, ",
	}}},
	{"finished-tasks-are-forgotten", "CLUSTER MIGRATION STATUS does not list tasks that are over.", "E011", S1, []Edit{{
		asmFile, "\tm.archived = slices.Insert(m.archived, 0, t)\n", "\t_ = slices.Insert(m.archived, 0, t)\n",
	}}},
}
