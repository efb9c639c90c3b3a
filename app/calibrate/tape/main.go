package tape

import (
	"fmt"
	"os"

	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/node/cluster"
)

// Main is called first by a node that was built with faults. It returns, unless the process is to replay tapes.
func Main() {
	if os.Getenv(planted.ReplayEnv) != "" {
		if err := Serve(os.Stdin, os.Stdout, func(fault int) { planted.Chosen = fault }); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	if dir := os.Getenv(planted.TapeEnv); dir != "" {
		planted.Start = func(cfg any) { Start(dir, cfg.(*cluster.Config)) }
	}
}
