package command

import (
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/replication"
	"github.com/slotdiff/slotdiff/node/internal/scripting"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/script"
	"github.com/slotdiff/slotdiff/slot"
)

// services is the engine as its parts see it. It is a type of its own so that these methods stay out of the API of [Engine].
type services struct{ e *Engine }

// The following methods implement [datacmd.Server].

func (s services) KeyModified(key []byte)               { s.e.keyModified(key) }
func (s services) KeyReady(key []byte)                  { s.e.blocking.signalReady(key) }
func (s services) Block(c *client.Conn, w *client.Wait) { s.e.blocking.block(c, w) }
func (s services) Publish(channel, message []byte)      { s.e.pubsub.Deliver(channel, message, false) }
func (s services) Accessible(n uint16) bool             { return s.e.accessible(n) }
func (s services) AwaitsTrim(key []byte) bool           { return s.e.migration.AnyTrim() && s.e.awaitsTrim(key) }

// The following methods implement [propagate.Stream].

func (s services) Following() bool           { return s.e.upstream.Master != nil }
func (s services) FeedMigration(unit []byte) { s.e.feedMigration(unit) }

func (s services) FeedReplicas(unit []byte, commands int64, size int) {
	s.e.downstream.Propagate(unit, commands, size)
}

// The following methods implement [replication.Server].

func (s services) SendSnapshot(c *client.Conn) {
	s.e.host.SendSnapshot((*Client)(c), Snapshot(c.Repl.Want))
}
func (s services) Acknowledged()                 { s.e.serveAcks() }
func (s services) Promote()                      { s.e.promote() }
func (s services) SetMaster(m *replication.Addr) { s.e.setMaster(m) }

func (s services) PauseWrites(until clock.Mono) {
	s.e.pause.failover = until
	s.e.keepExpired()
}

func (s services) ResumeWrites() {
	s.e.pause.failover, s.e.pause.lifted = 0, true
	s.e.keepExpired()
}

// The following methods implement [replication.Executor].

func (s services) Rejects(argv [][]byte) bool  { return s.e.rejectsQueued(argv) }
func (s services) Execute(argv [][]byte) error { return s.e.applyCommand(argv) }
func (s services) Keep(arg []byte)             { s.e.keys.Keep(arg) }
func (s services) Monitor(c *client.Conn)      { s.e.feedMonitors(c) }

func (s services) ClientPause() (paused, writeOnly bool) {
	return s.e.clock.Now < s.e.pause.until, s.e.pause.writeOnly
}

func (s services) Trimming() *slot.Set {
	if !s.e.migration.AnyTrim() {
		return nil
	}
	return new(s.e.migration.TrimSlots())
}

// The following methods implement [scripting.Host].

func (s services) Run(c *client.Conn, program *scripting.Script, numKeys int) {
	s.e.runScript(c, program, numKeys)
}
func (s services) LoadHost() script.Host { return &scriptRun{e: s.e} }

// The following methods implement [stats.Source].

func (s services) MemoryUse() stats.MemoryUse {
	e := s.e
	total := e.reportedMemory() // this may evict keys, so it comes first
	use := e.scripts.MemoryUse()
	use.Total, use.AOFBuffer = total, int64(e.propagation.Buffered())
	use.Backlog, use.FullSyncBuffer = int64(e.downstream.Backlog.Len()), e.upstream.Link.Buffered()
	use.MigrationOut, use.MigrationIn, use.MigrationPeak = e.migrationBuffers()
	return use
}

func (s services) TableSizes() stats.TableSizes {
	hub, t := s.e.pubsub, s.e.tracking
	return stats.TableSizes{
		Channels: len(hub.Channels), Patterns: len(hub.Patterns), ShardChannels: len(hub.ShardChannels),
		TrackedKeys: len(t.Keys), TrackedItems: t.Items, TrackedPrefixes: len(t.Prefixes), LocalExpiries: len(s.e.localExpiries),
	}
}
