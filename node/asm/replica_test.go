package asm

import (
	"strings"
	"testing"
)

// A promoted replica cleans up after its master's unfinished import or finished migration.
func TestPromoted(t *testing.T) {
	for _, tc := range []struct {
		operation, state, slots string
		want                    []string
	}{
		{"import", "accumulate-buffer", "100-101", []string{"notify failed", "trim 100-101"}},
		{"import", "failed", "100-101", []string{"trim 100-101"}},
		{"import", "completed", "0-9", nil},
		{"migrate", "completed", "100-101", []string{"trim 100-101"}},
		{"migrate", "send-stream", "0-9", nil}, // the slots are still its own
		{"migrate", "failed", "0-9", nil},
	} {
		t.Run(tc.operation+" "+tc.state, func(t *testing.T) {
			r := newRig(t)
			r.node.replica, r.node.keys = true, 1
			text := strings.Join([]string{first, there.String(), here.String(), tc.operation, tc.state, tc.slots}, ":")
			if !r.m.MasterTask(text) {
				t.Fatalf("%q is refused", text)
			}
			if active := r.m.ActiveTask(); tc.state != "completed" && tc.state != "failed" && active != text {
				t.Errorf("its own replicas receive %q", active)
			}
			r.node.replica = false
			r.m.Promoted(r.now)
			r.m.BeforeSleep(r.now)
			r.want("the promotion", tc.want...)
		})
	}
}

// A malformed task leaves the known one unchanged.
func TestMasterTaskRefused(t *testing.T) {
	r := newRig(t)
	r.node.replica = true
	good := strings.Join([]string{first, there.String(), here.String(), "import", "connecting", "0-1 5-5"}, ":")
	if !r.m.MasterTask(good) {
		t.Fatal("the first task is refused")
	}
	for _, bad := range []string{
		":", "x", strings.Replace(good, "import", "export", 1), strings.Replace(good, "0-1 5-5", "", 1),
		strings.Replace(good, "5-5", "5-16384", 1), strings.Replace(good, there.String(), "b", 1), strings.TrimPrefix(good, first),
	} {
		if r.m.MasterTask(bad) {
			t.Errorf("%q is taken", bad)
		}
	}
	if r.m.ActiveTask() != good {
		t.Errorf("the task is now %q", r.m.ActiveTask())
	}
}
