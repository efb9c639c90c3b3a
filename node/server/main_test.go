package server

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/test/setuptest"
)

func TestMain(m *testing.M) { setuptest.MostlyWaiting(m) }
