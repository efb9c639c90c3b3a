// Command clusterfaults injects faults into the bundled node and reports which of them `slotdiff fuzz cluster` finds. Run it at the root of a checkout:
//
//	go run ./internal/tools/clusterfaults [-draw 20] [-seed 1] [-limit 5m | -episodes N] [-jobs 1] [-list] [FAULT...]
//
// Without names it draws among the registry's S2 faults in epochs, failover and migration. The name data-loss stands for the faults
// that no case catches.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/calibrate/planted"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

var (
	draw     = flag.Int("draw", 20, "how many faults to draw")
	seed     = flag.Uint64("seed", 1, "the seed of the draw and of the campaigns")
	limit    = flag.Duration("limit", 5*time.Minute, "the time for each fault")
	episodes = flag.Uint64("episodes", 0, "limit each fault to this many episodes instead, so that a busy machine finds as much as an idle one")
	jobs     = flag.Int("jobs", 1, "how many faults to look for at once")
	list     = flag.Bool("list", false, "only print the faults")
	out      = flag.String("out", "", "keep the campaigns in this `folder`")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func choose() ([]calibrate.Fault, error) {
	if flag.NArg() > 0 {
		return calibrate.Select(slices.Concat(calibrate.Faults(), calibrate.DataLossFaults()), flag.Args())
	}
	faults, err := calibrate.Select(calibrate.Faults(), []string{"E007", "E010", "E011", "E019", "E023", "E030", "E031", "E032", "migrate-*"})
	faults = slices.DeleteFunc(faults, func(f calibrate.Fault) bool { return f.State != calibrate.S2 })
	rand.New(rand.NewPCG(*seed, 0)).Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	return faults[:min(max(*draw, 0), len(faults))], err
}

func run() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	faults, err := choose()
	if err != nil {
		return err
	}
	if *list {
		for _, f := range faults {
			fmt.Printf("%s: %s\n", f.Name, f.Doc)
		}
		return nil
	}
	overlay, err := calibrate.Combine(".", faults)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "slotdiff-measure-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	exe, err := overlay.Build(ctx, dir)
	if err != nil {
		return err
	}
	redis, err := sides.OpenSpec(ctx, "oracle", "process", nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, redis.Driver.Close()) }()
	errs, slots := make([]error, len(faults)), make(chan struct{}, max(*jobs, 1))
	var wg sync.WaitGroup
	for i, f := range faults {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			target, err := bundled.OpenProgram(ctx, exe, planted.Choose(i+1), nil)
			if errs[i] = err; err != nil {
				return
			}
			result, err := hunt(ctx, campaign.Env{Oracle: redis.Driver, Target: target}, filepath.Join(cmp.Or(*out, dir), f.Name))
			if errs[i] = errors.Join(err, target.Close()); errs[i] == nil {
				fmt.Printf("%s: %s\n", f.Name, result)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// hunt runs a campaign until its first confirmed finding, which it does not reduce.
func hunt(ctx context.Context, env campaign.Env, dir string) (string, error) {
	engine, err := clusterfuzz.New(ctx, env, clusterfuzz.Options{
		Plan: plan.Options{Shards: plan.MinShards, Replicas: -1, Faults: plan.All}, LazyOracle: true,
	})
	if err != nil {
		return "", err
	}
	engine.Replay = func(string) string { return "" }
	duration := *limit
	if *episodes > 0 {
		duration = 0
	}
	sum, err := campaign.Run(ctx, engine, campaign.Options{
		Seed: *seed, Duration: duration, Execs: *episodes, UntilFinding: true, Serial: true, Concurrency: engine.Workers(), Dir: dir,
		Triage: triage.Options{Oracle: env.Oracle, Target: env.Target, ReduceBudget: time.Nanosecond},
	})
	if err != nil {
		return "", err
	}
	for _, g := range sum.Findings {
		if g.Verdict() == verdict.Fail {
			return fmt.Sprintf("found in episode %d, after %d s, reproduced %d of %d: %s",
				g.Episode+1, sum.TookMS/1000, g.Confirmed, g.Times, g.Cause), nil
		}
	}
	if sum.Interrupted {
		return fmt.Sprintf("interrupted after %d episodes", sum.Totals.Episodes), nil
	}
	return fmt.Sprintf("missed in %d episodes, with %d unconfirmed violations", sum.Totals.Episodes, len(sum.Findings)), nil
}
