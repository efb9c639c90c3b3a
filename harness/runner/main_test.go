package runner

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// Many tests spend seconds on repeated plays and hardly use the processor.
func TestMain(m *testing.M) { setuptest.AtOnce(m, 16) }
