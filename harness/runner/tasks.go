package runner

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// noTask is the id of a task that was never started, so that a case can ask about one.
const noTask = "0000000000000000000000000000000000000000"

// noteTask records the id that CLUSTER MIGRATION IMPORT returns. $a.task is the first slot migration that node a started, and $a.task2 the
// second. Both ends of a migration use the same id, so answers show which nodes take part.
func (n *names) noteTask(actor string, args []string, v resp.Value) {
	if len(args) == 2 && strings.EqualFold(args[0], "cluster") && strings.EqualFold(args[1], "getslotmigrations") {
		n.noteExports(actor, v)
	}
	if len(args) < 3 || !strings.EqualFold(args[0], "cluster") || !strings.EqualFold(args[1], "migration") ||
		!strings.EqualFold(args[2], "import") || v.Kind != resp.Bulk || len(v.Str) != len(noTask) {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.tasks[actor] = append(n.tasks[actor], string(v.Str))
	n.folds = nil
}

// noteExports records the migrations that a Valkey node lists as its exports, newest first. MIGRATESLOTS does not return their names.
func (n *names) noteExports(actor string, list resp.Value) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, job := range slices.Backward(list.Elems) {
		lines, _ := keepMembers(resp.Value{Kind: resp.Array, Elems: []resp.Value{job}}, []string{"operation", "name"})
		if len(lines) != 2 || lines[0] != "operation:EXPORT" {
			continue
		}
		if name := strings.TrimPrefix(lines[1], "name:"); len(name) == len(noTask) && !slices.Contains(n.tasks[actor], name) {
			n.tasks[actor], n.folds = append(n.tasks[actor], name), nil
		}
	}
}

// task is the value of $actor.task or $actor.taskN.
func (n *names) task(actor, field string) (id string, ok bool) {
	number, isTask := strings.CutPrefix(field, "task")
	i := 1
	if number != "" {
		var err error
		if i, err = strconv.Atoi(number); err != nil || i < 2 || strconv.Itoa(i) != number {
			return "", false
		}
	}
	n.mu.RLock()
	defer n.mu.RUnlock()
	if ids := n.tasks[actor]; i <= len(ids) {
		return ids[i-1], isTask
	}
	return noTask, isTask
}

// taskName returns the printed name of an actor's task i, counted from 0.
func taskName(actor string, i int) string {
	if i == 0 {
		return "$" + actor + ".task"
	}
	return "$" + actor + ".task" + strconv.Itoa(i+1)
}

// keepMembers reduces a list of maps, such as the list of slot migrations, to name:value lines for the named fields, map by map. ok is
// false if v is not a list of maps.
func keepMembers(v resp.Value, fields []string) (lines []string, ok bool) {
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
