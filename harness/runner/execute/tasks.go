package execute

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// noteTask records the id that CLUSTER MIGRATION IMPORT returns. Both ends of a migration use the same id, so answers show which nodes
// take part.
func (n *node) noteTask(args []string, v resp.Value) {
	if len(args) == 2 && strings.EqualFold(args[0], "cluster") && strings.EqualFold(args[1], "getslotmigrations") {
		n.noteExports(v)
	}
	if len(args) < 3 || !strings.EqualFold(args[0], "cluster") || !strings.EqualFold(args[1], "migration") ||
		!strings.EqualFold(args[2], "import") || v.Kind != resp.Bulk || len(v.Str) != names.TaskIDLen {
		return
	}
	n.names.AddTask(n.name, string(v.Str))
}

// noteExports records the migrations that a Valkey node lists as its exports, newest first. MIGRATESLOTS does not return their names.
func (n *node) noteExports(list resp.Value) {
	for _, job := range slices.Backward(list.Elems) {
		lines, _ := keepMembers(resp.Value{Kind: resp.Array, Elems: []resp.Value{job}}, []string{"operation", "name"})
		if len(lines) != 2 || lines[0] != "operation:EXPORT" {
			continue
		}
		if name := strings.TrimPrefix(lines[1], "name:"); len(name) == names.TaskIDLen && !n.names.HasTask(n.name, name) {
			n.names.AddTask(n.name, name)
		}
	}
}

// keepMembers reduces a map, or a list of maps such as the list of slot migrations, to name:value lines for the named fields, map by
// map. ok is false if v is neither.
func keepMembers(v resp.Value, fields []string) (lines []string, ok bool) {
	if v.Kind == resp.Map {
		v = resp.Value{Kind: resp.Array, Elems: []resp.Value{v}}
	}
	if v.Kind != resp.Array {
		return nil, false
	}
	for _, m := range v.Elems {
		if m.Kind != resp.Map && m.Kind != resp.Array || len(m.Elems)%2 != 0 {
			return nil, false
		}
		for _, f := range fields {
			line := f + " is missing"
			for i := 0; i < len(m.Elems); i += 2 {
				if string(m.Elems[i].Str) == f {
					line = f + ":" + memberText(m.Elems[i+1])
				}
			}
			lines = append(lines, line)
		}
	}
	if lines == nil {
		lines = []string{"none"}
	}
	return lines, true
}

func memberText(v resp.Value) string {
	if v.Kind == resp.Bulk && !v.Nil {
		return string(v.Str)
	}
	return strings.TrimSuffix(strings.TrimPrefix(resp.Text(v), ":"), "\n")
}
