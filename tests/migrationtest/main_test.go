//go:build slow

package migrationtest

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The tests have many clusters, which all wait two seconds before they accept writes.
func TestMain(m *testing.M) { setuptest.AtOnce(m, 9) }
