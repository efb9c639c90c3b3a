package commands

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
)

// The two servers' clocks may be 20 s apart, whatever the unit of the reply.
func TestTimesMayDifferByTwentySeconds(t *testing.T) {
	for _, tc := range []struct {
		command, oracle, target string
		same                    bool
	}{
		{"ttl", ":100", ":101", true},
		{"ttl", ":100", ":18100", false},
		{"expiretime", ":4100000000", ":4100018000", false},
		{"pttl", ":100000", ":118000", true},
		{"exec", "*1\r\n:100", "*1\r\n:101", true},
		{"exec", "*1\r\n:100", "*1\r\n:18100", false},
	} {
		byName := cmdgen.LoadCatalog().ByName
		oracle, target := []byte(tc.oracle+"\r\n"), []byte(tc.target+"\r\n")
		if got := sameReplies(byName[tc.command], oracle, target, [2]folder{}, []*cmdgen.Command{byName["ttl"]}); got != tc.same {
			t.Errorf("%+v: %t", tc, got)
		}
	}
}
