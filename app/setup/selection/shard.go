package selection

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// ParseShard parses --shard. Without the flag, the one shard has everything.
func ParseShard(flag string) (campaign.Shard, error) {
	shard, err := campaign.ParseShard(cmp.Or(flag, "1/1"))
	return shard, exit.Prefixed("--shard", err)
}

// ID returns a fingerprint of a list of cases that does not depend on their order. It ignores the directory of an absolute path, because each job of
// a pipeline may have its own directory.
func ID(list []*scenario.Case) string {
	names := make([]string, len(list))
	for i, c := range list {
		if names[i] = c.Name(); filepath.IsAbs(names[i]) {
			names[i] = filepath.Base(names[i])
		}
	}
	slices.Sort(names)
	return fmt.Sprintf("%d cases (%.6x)", len(names), sha256.Sum256([]byte(strings.Join(names, "\n"))))
}
