// Standin makes servers that are not shaped like Redis, out of Redis itself, so that slotdiff can be tested on such servers with known
// right answers.
//
//	standin prepare                    copies Redis 8.6 into the directory of this program, once for each change
//	standin SHAPE [hex-slot] CONF      is a server, for --target "cmd:standin SHAPE {conf}"
//	standin hook                       is the topology hook of the shape fixed-topology
//
// The shape own-bus has a bus with another signature, a state file with another name, and no DEBUG, like Garnet and Tendis. The shape
// fixed-topology also starts with every slot and refuses the CLUSTER commands that change the topology, like Kvrocks and Dragonfly.
// hex-slot adds a fault: the slot in MOVED and ASK is hexadecimal.
package main

import (
	"bytes"
	"context"
	"crypto/sha1"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/oracle/provision"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "standin:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	dir := filepath.Dir(self)
	switch {
	case slices.Equal(args, []string{"prepare"}):
		return prepare(dir)
	case slices.Equal(args, []string{"hook"}):
		return hook()
	case len(args) == 2:
		return serve(filepath.Join(dir, "right"), args[0], args[1])
	case len(args) == 3 && args[1] == "hex-slot":
		return serve(filepath.Join(dir, "hex-slot"), args[0], args[2])
	}
	return errors.New("invalid arguments; usage:\n  standin prepare\n  standin hook\n  standin {own-bus|fixed-topology} [hex-slot] CONF")
}

// prepare writes two changed copies of Redis, each with a file that holds the command line to start it.
func prepare(dir string) error {
	redis, err := provision.Find(context.Background(), provision.Baseline, func(line string) { fmt.Fprintln(os.Stderr, line) })
	if err != nil {
		return err
	}
	const redirect, hexRedirect = "-%s %d %s:%d", "-%s %x %s:%d"
	for i, word := range redis.Argv {
		program, err := os.ReadFile(word)
		if err != nil || !bytes.Contains(program, []byte(redirect)) {
			continue // the loader, or one of its arguments
		}
		program = bytes.ReplaceAll(program, []byte(bus.Signature), []byte("XCmb"))
		for name, text := range map[string][]byte{
			"right":    program,
			"hex-slot": bytes.ReplaceAll(program, []byte(redirect), []byte(hexRedirect)),
		} {
			argv := slices.Clone(redis.Argv)
			argv[i] = filepath.Join(dir, name+"-redis-server")
			err := errors.Join(os.WriteFile(argv[i], text, 0o755),
				os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(argv, "\n")), 0o644))
			if err != nil {
				return err
			}
		}
		return nil
	}
	return fmt.Errorf("cannot patch Redis: %s lacks the redirect format string; want the redis-server binary, not a wrapper",
		strings.Join(redis.Argv, " "))
}

// operator is the user that may change the topology of the shape fixed-topology.
const operator = "operator"

// serve rewrites a configuration for a shape and becomes the server. Its working directory is the node's.
func serve(commandFile, shape, conf string) error {
	command, err := os.ReadFile(commandFile)
	if err != nil {
		return fmt.Errorf("%w; run standin prepare first", err)
	}
	text, err := os.ReadFile(conf)
	if err != nil {
		return err
	}
	dir := filepath.Dir(conf)
	own := string(text) + "cluster-config-file own.state\nenable-debug-command no\n"
	switch shape {
	case "own-bus":
	case "fixed-topology":
		own += "user default on nopass ~* &* +@all -cluster +cluster|info +cluster|nodes +cluster|slots +cluster|shards " +
			"+cluster|keyslot +cluster|myid +cluster|help\n" +
			"user " + operator + " on nopass ~* &* +@all\n"
		state := filepath.Join(dir, "own.state")
		if _, err := os.Stat(state); err != nil {
			line := fmt.Sprintf("%x :0@0 myself,master - 0 0 0 connected 0-16383\nvars currentEpoch 0 lastVoteEpoch 0\n",
				sha1.Sum([]byte(dir)))
			if err := os.WriteFile(state, []byte(line), 0o644); err != nil {
				return err
			}
		}
	default:
		return fmt.Errorf("unknown shape %q; want own-bus or fixed-topology", shape)
	}
	conf = filepath.Join(dir, "own.conf")
	if err := os.WriteFile(conf, []byte(own), 0o644); err != nil {
		return err
	}
	argv := append(strings.Split(string(command), "\n"), conf)
	return syscall.Exec(argv[0], argv, os.Environ())
}

// hook builds the topology on its standard input as the operator.
func hook() error {
	var doc topology.Document
	if err := json.NewDecoder(os.Stdin).Decode(&doc); err != nil {
		return err
	}
	ctx, t, commands := context.Background(), doc.Topology(), topology.Commands{Login: []string{operator, "any"}}
	if err := commands.Promote(ctx, t); err != nil {
		return err
	}
	if err := commands.Build(ctx, t); err != nil || doc.Migrate == nil {
		return err
	}
	if err := commands.Migrate(ctx, t.Node(doc.Migrate.From), t.Node(doc.Migrate.To), doc.Migrate.Slot); err != nil {
		return err
	}
	fmt.Println(topology.Migrated)
	return nil
}
