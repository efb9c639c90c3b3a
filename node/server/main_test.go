//go:build slow

package server

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

func TestMain(m *testing.M) { setuptest.MostlyWaiting(m) }
