package show

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/client"
)

func TestScriptGetsOnlyWhatItUses(t *testing.T) {
	blocks := []string{"def inner(): os.sync()", "class C: pass", "def outer(): inner()", "def sync(): pass", "def load(): pass"}
	if got := neededBy("outer(); reload()", blocks); !slices.Equal(got, blocks[:3]) {
		t.Errorf("blocks %q, want %q", got, blocks[:3])
	}
	if got := importsOf("os.sync(); here.x", "import os\nimport re\nfrom typing import Any"); got != "import os\nfrom typing import Any" {
		t.Errorf("imports %q", got)
	}
}

func TestScriptHasTheRuleForAReadyNode(t *testing.T) {
	if want := `NOT_READY = re.compile(r"` + client.NotReadyPattern + `")`; !strings.Contains(helpers, want) {
		t.Errorf("helpers.py lacks %s", want)
	}
}
