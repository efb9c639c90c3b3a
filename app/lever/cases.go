package lever

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/node/server"
)

// attempts is how many times a case is run at most while its answers differ with and without the cache. Some answers depend on time, so one difference
// proves nothing.
const attempts = 3

// CompareCases runs cases against their recordings on the bundled node, with and without the route cache.
func CompareCases(ctx context.Context, cases []*scenario.Case, seed uint64) (out Cases, err error) {
	seen := map[Variant]map[string][]string{Without: {}, With: {}} // digests of the answers, by case
	for i := 0; i < attempts && len(cases) > 0; i++ {
		for v, digests := range seen {
			if err := runCases(ctx, cases, v, seed, digests); err != nil {
				return out, err
			}
		}
		cases = slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool {
			off := seen[Without][c.Name()]
			return len(off) == 0 || slices.ContainsFunc(seen[With][c.Name()], func(d string) bool { return slices.Contains(off, d) })
		})
	}
	for _, c := range cases {
		out.Different = append(out.Different, c.Name())
	}
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(seen[Without])) {
		fmt.Fprintln(sum, name, seen[Without][name][0])
	}
	out.Ran, out.Digest = len(seen[Without]), hex.EncodeToString(sum.Sum(nil))
	return out, nil
}

// runCases appends the digest of each case's answers to digests.
func runCases(ctx context.Context, cases []*scenario.Case, v Variant, seed uint64, digests map[string][]string) (err error) {
	rules, err := gate.New(gate.Options{NoProbe: true})
	if err != nil {
		return err
	}
	if err := os.Setenv(server.RememberEnv, string(v)); err != nil {
		return err
	}
	s, err := rules.Open(ctx, gate.Servers{Oracle: gate.Recorded, Target: gate.DefaultTarget})
	if err = errors.Join(err, os.Unsetenv(server.RememberEnv)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	out := s.Run(ctx, cases, gate.Run{Seed: seed})
	if out.NotRun != nil {
		return errors.New("lever: interrupted; " + gate.NotRunText(out.NotRun))
	}
	for _, r := range out.Results {
		if r.Verdict != verdict.Skip {
			digests[r.Case] = append(digests[r.Case], r.OutputDigest)
		}
	}
	return nil
}
