package main

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
)

// selection holds the flags that limit a run to a shard, or stop it early.
type selection struct {
	shard    string
	failFast bool
	maxTime  time.Duration
}

const selectionHelp = `

--shard 2/4 runs the second of four shards of the selected cases. Long cases are spread
evenly, and slotdiff merge combines the results. A run stopped by --max-time or a signal
lists the cases it did not run. It exits with 3, unless the completed cases already give 1
or 2.`

func (s *selection) flags(f *pflag.FlagSet) {
	f.StringVar(&s.shard, "shard", "", "run shard `i/n` of the selected cases")
	f.BoolVar(&s.failFast, "fail-fast", false, "stop at the first divergence")
	f.DurationVar(&s.maxTime, "max-time", 0, "stop after this time, such as 10m")
}

func (s *selection) check() error {
	if s.maxTime < 0 {
		return fmt.Errorf("--max-time %s: want a positive time, or 0 for no limit", s.maxTime)
	}
	_, err := parseShard(s.shard)
	return err
}

// parseShard parses --shard. Without the flag, the one shard has everything.
func parseShard(flag string) (campaign.Shard, error) {
	shard, err := campaign.ParseShard(cmp.Or(flag, "1/1"))
	return shard, prefixed("--shard", err)
}

// ofShard returns the cases of the shard. The flags must have been checked.
func (s *selection) ofShard(list []*scenario.Case) []*scenario.Case {
	shard, err := parseShard(s.shard)
	if err != nil {
		panic(err)
	}
	return catalog.Shard(list, shard.Index, shard.Count)
}
