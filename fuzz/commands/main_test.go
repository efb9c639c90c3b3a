package commands

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestMain(m *testing.M) { setuptest.AtOnce(m, 16) }
