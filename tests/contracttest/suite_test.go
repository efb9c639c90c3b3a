package contracttest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/node/policy"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// mode is how the node treats input that breaks Redis.
type mode string

const (
	strict   mode = "strict"
	hardened mode = "hardened"
)

// seed determines all random choices.
var seed = flag.Uint64("seed", 1, "seed of all random choices")

func TestMain(m *testing.M) {
	bundled.Main(func(args []string) int { return server.Main(context.Background(), args, os.Stdout, os.Stderr) })
	flag.Parse()
	code := m.Run()
	if err := kept.write(); err != nil {
		fmt.Fprintln(os.Stderr, "the log of the run:", err)
		code = max(code, 1)
	}
	os.Exit(code)
}

func TestFR_P2C_007_STRICT(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	level(t, strict)
}

func TestFR_P2C_007_HARDENED(t *testing.T) {
	longtest.Slow(t) // it runs the same cases again
	t.Parallel()
	level(t, hardened)
}

// level runs every unit test and every scenario of the contract's rows.
func level(t *testing.T, m mode) {
	if len(properties) != len(contract.Units()) {
		t.Errorf("%d properties for %d unit tests", len(properties), len(contract.Units()))
	}
	for _, row := range contract.Rows() {
		t.Run(row.Unit, func(t *testing.T) { unit(t, &row, m) })
	}
	longtest.Rotate(t) // the main job of .ci/run compares the cases for every commit
	scenarios(t, m)
}

// policy returns a mode's policy for input that breaks Redis. record, if not nil, receives its decisions.
func (m mode) policy(record func(*policy.Record)) *policy.Policy {
	return policy.New(policy.Config{Hardened: m == hardened, Budget: budget, Record: record})
}

// budget is how many inputs hardened mode defends against, of each class.
const budget = 3
