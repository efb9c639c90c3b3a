// Package env holds the state that all parts of the command engine share: the time, settings, clients, keys and log. It imports none of
// those parts. A part that needs another declares an interface in its own package.
package env

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/store"
)

// Env is shared by the parts of one engine.
type Env struct {
	Clock clock.Clock
	// Settings are rebuilt whenever a directive of Config is set.
	Settings Settings
	Config   *config.Config
	Clients  client.Registry
	// DB is replaced by a full resync, so the pointer must not be kept between commands.
	DB *store.DB
	// Cluster serves every slot if Standalone is set.
	Cluster    *cluster.Node
	Standalone bool
	Rand       cluster.Random
	Gauges     Gauges
	Log        func(level cluster.Level, text string)
}

// Logf writes a line to the server's log.
func (e *Env) Logf(level cluster.Level, format string, args ...any) {
	e.Log(level, fmt.Sprintf(format, args...))
}

// Redact returns text, or a placeholder if hide-user-data-from-log is set. Mirrors server.h:redactLogCstr.
func (e *Env) Redact(text string) string {
	if e.Settings.HideUserDataFromLog {
		return "*redacted*"
	}
	return text
}

// Gauges are the host's measurements, see command.Gauges.
type Gauges interface {
	Micros() int64
	Usage() Usage
	Traffic() Usage
	Memory() (resident, machine int64)
}

// Usage is what the process has used.
type Usage struct {
	UserCPU, SystemCPU  int64 // processor time, in microseconds
	Received, Sent      int64 // bytes from and to clients
	MasterIn, ReplicaIn int64 // bytes from the master and to replicas

	// OwnThread is set if the host measures ThreadUserCPU and ThreadSystemCPU, the event loop's processor time in microseconds.
	OwnThread                      bool
	ThreadUserCPU, ThreadSystemCPU int64
	Busy                           int64 // microseconds in which the event loop did not wait

	Reads, Writes               int64 // system calls on client connections
	RecentInput, RecentOutput   int64 // the largest buffers of any client in the last seconds, in bytes
	RepliesGrown, RepliesShrunk int64 // times that a client's reply buffer was enlarged or released

	KeysToSave, KeysSaved int64 // progress of the background save or rewrite
	MigrateSockets        int   // connections that MIGRATE keeps open
}
