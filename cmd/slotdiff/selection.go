package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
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
	// divided identifies the cases of all shards, once ofShard has seen them. It is empty without --shard.
	divided string
}

const selectionHelp = `

--shard 2/4 runs the second of four shards of the selected cases. Long cases are spread
evenly, and slotdiff merge combines the results. A run stopped by --max-time or a signal
lists the cases it did not run. It exits with 3, unless the completed cases already give 1
or 2.`

func (s *selection) flags(f *pflag.FlagSet) {
	f.StringVar(&s.shard, "shard", "", "run shard `i/n` of the selected cases")
	f.BoolVar(&s.failFast, "fail-fast", false, "stop at the first case that fails")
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
	if s.shard != "" {
		s.divided = selectionID(list)
	}
	return catalog.Shard(list, shard.Index, shard.Count)
}

// selectionID is the same for lists of the same cases, in any order. It leaves out the directory of an absolute path, because each job of a
// pipeline may have its own.
func selectionID(list []*scenario.Case) string {
	names := make([]string, len(list))
	for i, c := range list {
		if names[i] = c.Name(); filepath.IsAbs(names[i]) {
			names[i] = filepath.Base(names[i])
		}
	}
	slices.Sort(names)
	return fmt.Sprintf("%d cases (%.6x)", len(names), sha256.Sum256([]byte(strings.Join(names, "\n"))))
}
