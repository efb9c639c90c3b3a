package campaigntest

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

func TestMain(m *testing.M) { setuptest.AtOnce(m, 16) }
