// Command capturebus makes a real Redis send every kind of cluster-bus packet that it can, and writes one of each to fixtures/bus: the
// bytes as hex, with a note on how they were triggered, and the text form.
//
//	go run ./internal/tools/capturebus -redis /usr/bin/redis-server
//
// Puppets (harness/puppet) act as the other nodes. Packets that Redis never sends by itself are built from their text form (handmade.go),
// and their fixtures say so.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/oracle/process"
)

func main() {
	redis := flag.String("redis", "redis-server", "`path` of the redis-server to capture from")
	out := flag.String("out", filepath.Join("fixtures", "bus"), "`directory` to write to")
	only := flag.String("only", "", "run only the scene of this `name`")
	flag.Parse()
	if err := run(*redis, *out, *only); err != nil {
		fmt.Fprintln(os.Stderr, "capturebus:", err)
		os.Exit(1)
	}
}

// sceneTime bounds one scene.
const sceneTime = 30 * time.Second

func run(redis, out, only string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	driver, err := process.Open(ctx, process.Options{
		Binary:  process.Binary{Argv: []string{redis}},
		Product: "redis", Version: "8.6",
	})
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, driver.Close()) }()
	for _, s := range scenes {
		if only != "" && only != s.name {
			continue
		}
		if err := runScene(ctx, driver, out, s); err != nil {
			return fmt.Errorf("scene %s: %w", s.name, err)
		}
	}
	return writeHandmade(out)
}
