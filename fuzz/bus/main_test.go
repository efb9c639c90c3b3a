package bus

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestMain(m *testing.M) { setuptest.MostlyWaiting(m) }
