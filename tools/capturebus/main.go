// Command capturebus makes a real Redis send every kind of cluster-bus packet that it can, and writes one of each to fixtures/bus: the
// bytes as hex, with a note on how they were triggered, and the text form.
//
//	go run ./tools/capturebus -redis /usr/bin/redis-server
//	go run ./tools/capturebus -valkey
//
// Puppets (harness/peer/puppet) act as the other nodes. Packets that Redis never sends by itself are built from their text form (handmade.go),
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

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
)

func main() {
	redis := flag.String("redis", "redis-server", "`path` of the redis-server to capture from")
	out := flag.String("out", filepath.Join("fixtures", "bus"), "`directory` to write to")
	only := flag.String("only", "", "run only the scene of this `name`")
	valkey := flag.Bool("valkey", false, "capture Valkey's dialect instead, from Debian's package")
	flag.Parse()
	if err := run(*redis, *out, *only, *valkey); err != nil {
		fmt.Fprintln(os.Stderr, "capturebus:", err)
		os.Exit(1)
	}
}

// sceneTime bounds one scene.
const sceneTime = 30 * time.Second

// open returns the driver of the server to capture from.
func open(ctx context.Context, redis string, valkey bool) (oracle.Driver, error) {
	if !valkey {
		return process.Open(ctx, process.Options{Binary: process.Binary{Argv: []string{redis}}, Product: "redis", Version: "8.6"})
	}
	server, err := gate.OpenSpec(ctx, "-valkey", "valkey@9.1", process.Extras{Progress: func(line string) { fmt.Fprintln(os.Stderr, line) }})
	if err != nil {
		return nil, err
	}
	return server.Driver, nil
}

func run(redis, out, only string, valkey bool) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	driver, err := open(ctx, redis, valkey)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, driver.Close()) }()
	if valkey {
		return runScenes(ctx, driver, filepath.Join(out, "valkey"), only, valkeyScenes)
	}
	return cmp.Or(runScenes(ctx, driver, out, only, scenes), writeHandmade(out))
}

func runScenes(ctx context.Context, driver oracle.Driver, out, only string, list []scene) error {
	for _, s := range list {
		if only != "" && only != s.name {
			continue
		}
		if err := runScene(ctx, driver, out, s); err != nil {
			return fmt.Errorf("scene %s: %w", s.name, err)
		}
	}
	return nil
}
