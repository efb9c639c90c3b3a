package server

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

// Most tests wait two seconds for a new master to accept writes.
func TestMain(m *testing.M) { setuptest.AtOnce(m, 16) }
