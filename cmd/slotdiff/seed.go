package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const randomSeed = "random"

// seedValue is the flag --seed.
type seedValue struct {
	seed  *uint64
	drawn bool
}

func seedFlag(f *pflag.FlagSet, seed *uint64) {
	*seed = 1
	f.Var(&seedValue{seed: seed}, "seed", "seed of all random choices: a `number`, or random to draw and print one")
}

func (*seedValue) Type() string { return "uint64" }

func (v *seedValue) String() string { return strconv.FormatUint(*v.seed, 10) }

func (v *seedValue) Set(text string) (err error) {
	if v.drawn = text == randomSeed; v.drawn {
		*v.seed = uint64(rand.Uint32()) // short enough to type, and exact in every reader of JSON
	} else if *v.seed, err = strconv.ParseUint(text, 0, 64); err != nil {
		return errors.New("want a number, or random")
	}
	return nil
}

// announceSeed prints the seed that --seed random has drawn. It also replaces "random" by that number in os.Args, because reports quote the command
// line, and [servers.Isolate] runs it again.
func announceSeed(cmd *cobra.Command, _ []string) error {
	flag := cmd.Flag("seed")
	if flag == nil {
		return nil
	}
	seed, ok := flag.Value.(*seedValue)
	if !ok || !seed.drawn {
		return nil
	}
	for _, name := range []string{"shard", "resume", "rest-of"} {
		if other := cmd.Flag(name); other != nil && other.Value.String() != other.DefValue {
			return fmt.Errorf("--seed random: with --%s, all parts need the same seed; give a number", name)
		}
	}
	for i, arg := range os.Args {
		if arg == "--seed="+randomSeed || arg == randomSeed && i > 0 && os.Args[i-1] == "--seed" {
			os.Args[i] = strings.TrimSuffix(arg, randomSeed) + seed.String()
		}
	}
	fmt.Fprintln(cmd.ErrOrStderr(), "drew --seed", seed)
	return nil
}
