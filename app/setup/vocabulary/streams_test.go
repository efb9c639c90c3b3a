//go:build slow

package vocabulary

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// streamsOf returns an engine of fuzz commands that runs only the command or the group with a name.
func streamsOf(t *testing.T, reference, target oracle.Driver, only string) campaign.Engine {
	e := commands.NewParallel(commands.Options{Oracle: reference, Target: target, Only: []string{only}, Commands: 2000, ShrinkBudget: -1}, 1)
	setuptest.CloseAtEnd(t, e.(io.Closer))
	AddToStreams(t.Context(), e.(Learner), reference)
	return e
}

func TestStreamsExecuteACommandThatRedisLacks(t *testing.T) {
	t.Parallel()
	valkey := oracletest.Server(t, "valkey", "9")
	stats, found, err := streamsOf(t, valkey, valkey, "delifeq").Episode(t.Context(), 1)
	isExecuted := func(token string) bool { return strings.HasPrefix(token, "answer:delifeq::") }
	if err != nil || found != nil || !slices.ContainsFunc(stats.Tokens, isExecuted) {
		t.Errorf("%v, %+v, with the tokens %q", err, found, stats.Tokens)
	}
}

func TestNameThatWouldNotBeSentIsRefused(t *testing.T) {
	t.Parallel()
	valkey, redis := oracletest.Server(t, "valkey", "9"), oracletest.Redis(t)
	for name, want := range map[string]string{
		"sdiffcard": "no command of the reference", "spop": "streams never execute SPOP", "delex": "a server lacks DELEX", "delifeq": "the target lacks DELIFEQ",
	} {
		if _, _, err := streamsOf(t, valkey, redis, name).Episode(t.Context(), 1); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}
