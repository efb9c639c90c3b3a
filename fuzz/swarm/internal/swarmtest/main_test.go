//go:build slow

package swarmtest

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

func TestMain(m *testing.M) { setuptest.MostlyWaiting(m) }
