package plan

import (
	"strings"
	"testing"
)

func TestTimerRunsAtTheLastStep(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]bool{
		"a/c send BLPOP k 6":                                          true,
		"a/c send BLPOP k 0":                                          false,
		"a/c send BLPOP k 3600":                                       false,
		"a/c send blmpop 2.5 1 k LEFT":                                true,
		"a/c send XREAD BLOCK 5000 STREAMS s 0":                       true,
		"a/c send XREAD STREAMS s 5000":                               false,
		"a CLIENT PAUSE 3000 WRITE":                                   true,
		"a SET k v PX 10":                                             true,
		"a SET k v PX":                                                false,
		"a SET k v PX 10; wait a within=1s\nEXISTS k":                 false,
		"a SET k v EX 5; wait a within=1s\nEXISTS k":                  true,
		"a EXPIRE k 5; hold a for=4s\nPING":                           true,
		"a EXPIRE k 5; hold a for=4s\nPING; hold a for=1s\nPING":      false,
		"a EXPIRE k 5; a PEXPIRE other 10; hold a for=1s\nEXISTS key": true,
	} {
		c := parseCase(t, strings.ReplaceAll("node a; "+steps+"; a PING; ", "; ", "\n----\nok\n\n"))
		if got := New(c).Of(c.Steps[len(c.Steps)-1]).Timer != 0; got != want {
			t.Errorf("%q: a timer runs: %v, want %v", steps, got, want)
		}
	}
}
