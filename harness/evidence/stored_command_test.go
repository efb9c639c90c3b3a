package evidence

import "testing"

func TestStoredCommandsGetCurrentFlags(t *testing.T) {
	for _, tc := range []struct{ engine, stored, want string }{
		{"", "slotdiff run --again=0 --fail-unsteady --target 'cmd:./a  --duration 1'", "slotdiff run --retries=0 --fail-flaky --target 'cmd:./a  --duration 1'"},
		{"bus", "fuzz bus --duration 3s --until-finding --lanes=5 --reduce-budget 1s", "fuzz bus --max-time 3s --fail-fast --parallel=5 --max-reduce-time 1s"},
		{"schedule", "fuzz schedule --plant vote-again", "fuzz schedule --fault vote-again"},
		{"cluster", "fuzz cluster --workers 2", "fuzz cluster --parallel 2"},
		{"swarm", "fuzz swarm --corpus 'a b' --workers=2 --seed 3", "fuzz swarm --seed 3"},
		{"cases", "fuzz cases --workers 2 --corpus c", "fuzz cases --workers 2 --corpus c"},
		{"leaks", "./slotdiff fuzz garbage --seed 1 --execs 9 --socket", "./slotdiff fuzz leaks --seed 1 --execs 9 --socket"},
		{"garbage", "fuzz garbage --execs 9", "fuzz garbage --execs 9"},
		{"", "", ""},
	} {
		if got := CurrentCommand(tc.stored, tc.engine); got != tc.want {
			t.Errorf("%q becomes %q, want %q", tc.stored, got, tc.want)
		}
	}
}
