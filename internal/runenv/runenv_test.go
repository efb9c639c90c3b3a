package runenv_test

import (
	"reflect"
	"testing"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

func TestWithChangesOnlyItsOwnCopy(t *testing.T) {
	run := runenv.With(t.Context(), func(env *runenv.Env) { env.Slowdown, env.Isolated = 3, true })
	part := runenv.With(run, func(env *runenv.Env) { env.Slowdown = 5 })
	for name, row := range map[string]struct{ got, want runenv.Env }{
		"outside the run": {runenv.Of(t.Context()), runenv.Env{}},
		"in the run":      {runenv.Of(run), runenv.Env{Slowdown: 3, Isolated: true}},
		"in the part":     {runenv.Of(part), runenv.Env{Slowdown: 5, Isolated: true}},
	} {
		if !reflect.DeepEqual(row.got, row.want) {
			t.Errorf("%s: got %+v, want %+v", name, row.got, row.want)
		}
	}
}
