package server

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/compat"
)

const usage = `Usage: slotnode [/path/to/redis.conf] [options] [-]
       slotnode - (read config from stdin)
       slotnode -v or --version
       slotnode -h or --help

A Redis Cluster node. It takes the configuration file and the options of
redis-server. Without --cluster-enabled yes it runs standalone, with one database.
Without --bind, the client port and the bus port listen only on loopback.

  --mode strict|hardened  strict, the default, answers as Redis does and fails
                          closed where Redis crashes. hardened defends against
                          those inputs and records each defense
  --hardened-budget N     maximum uses of each class of defense (1000)
  --hardened-ledger FILE  file that records the defenses (hardened.jsonl)

Examples:
       slotnode /etc/redis/7000.conf
       slotnode --port 7000 --cluster-enabled yes --dir /tmp/7000
       slotnode /etc/redis/7000.conf --mode hardened
`

// Main runs a node until ctx ends, a signal arrives or SHUTDOWN is executed. args are the arguments without the program's name. It returns
// the exit code: 0 after a clean shutdown, 1 otherwise.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 {
		switch args[0] {
		case "-v", "--version":
			fmt.Fprintf(stdout, "Redis server v=%s sha=00000000:0 malloc=go bits=64 build=slotnode\n", compat.Version)
			return 0
		case "-h", "--help":
			_, _ = io.WriteString(stdout, usage) // a closed stdout is not a failure
			return 0
		case HostedFlag:
			return hosted(ctx, os.Stdin, stdout, stderr)
		}
	}
	// The title may be changed only if args is the process's own command line; otherwise the node is embedded in another program.
	own := len(args) > 0 && len(os.Args) > 1 && &args[0] == &os.Args[1]
	if own {
		initTitle() // must come before anything keeps a reference to an argument
	}
	cfg, file, err := loadConfig(args)
	if err != nil {
		return configError(stderr, err)
	}
	if done, err := daemonize(cfg, args); done || err != nil {
		return exitCode(stderr, err)
	}
	if own {
		showTitle(cfg, file)
		pinProcess(cfg.Text("server-cpulist"))
	}
	return exitCode(stderr, run(ctx, cfg, file, stdout, newClock(realTimeRate), true, nil))
}

// configError prints a configuration error as redis-server does, and returns the exit code.
func configError(stderr io.Writer, err error) int {
	if _, ok := errors.AsType[*config.LineError](err); ok {
		fmt.Fprintf(stderr, "\n*** FATAL CONFIG FILE ERROR (Redis %s) ***\n%s\n", compat.Version, err)
	} else {
		fmt.Fprintf(stderr, "Fatal error, %s\n", err)
	}
	return 1
}

// loadConfig reads the file and the directives of the command line.
func loadConfig(args []string) (cfg *config.Config, file string, err error) {
	cfg = config.New()
	var text string
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		if file, err = filepath.Abs(args[0]); err != nil {
			return nil, "", err
		}
		b, err := os.ReadFile(file)
		if err != nil {
			return nil, "", fmt.Errorf("can't open config file '%s': %w", file, errors.Unwrap(err))
		}
		text = string(b) + "\n"
		args = args[1:]
	}
	if n := len(args); n > 0 && (args[0] == "-" || args[n-1] == "-") {
		b, err := io.ReadAll(os.Stdin)
		if err != nil {
			return nil, "", fmt.Errorf("can't read the configuration from stdin: %w", err)
		}
		text += string(b) + "\n"
		if args[0] == "-" {
			args = args[1:]
		} else {
			args = args[:n-1]
		}
	}
	if err := cfg.Load(text+config.CommandLine(args), include); err != nil {
		return nil, "", err
	}
	dir, err := filepath.Abs(cfg.Text("dir"))
	if err == nil {
		_, err = os.ReadDir(dir)
	}
	if err != nil {
		return nil, "", &config.LineError{Reason: fmt.Sprintf("Can't chdir to '%s': %s", cfg.Text("dir"), reason(err))}
	}
	cfg.Force("dir", dir)
	cfg.Force("databases", "1")
	return cfg, file, nil
}

// reason strips the operation and path that package os puts before a cause.
func reason(err error) string {
	if pe, ok := errors.AsType[*os.PathError](err); ok {
		err = pe.Err
	}
	return err.Error()
}

// facts collects what INFO reports about this process.
func facts(cfg *config.Config, file string, start time.Time) command.Facts {
	var id [20]byte
	rand.Read(id[:])
	exe, err := os.Executable()
	if err != nil {
		exe = os.Args[0]
	}
	return command.Facts{
		PID: pid, RunID: hex.EncodeToString(id[:]), TCPPort: int(cfg.Int("port")),
		StartTime: start.UnixMilli(), Executable: exe, ConfigFile: file, OS: system(),
	}
}

// level returns the lowest level that the loglevel directive shows.
func level(cfg *config.Config) cluster.Level {
	switch cfg.Text("loglevel") {
	case "debug":
		return cluster.LevelDebug
	case "verbose":
		return cluster.LevelVerbose
	case "warning":
		return cluster.LevelWarning
	case "nothing":
		return cluster.LevelWarning + 1
	}
	return cluster.LevelNotice
}
