package env

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/stream"
)

// Settings are the directives that commands read, as typed values. The text of a directive is parsed once, when it is set.
// A field with a tag has the value and the unit of that directive in redis.conf.
type Settings struct {
	ACLFile                         string `conf:"aclfile"`
	ACLLogMaxLen                    int64  `conf:"acllog-max-len"`
	AOFTimestampEnabled             bool   `conf:"aof-timestamp-enabled"`
	BusyReplyThreshold              int64  `conf:"busy-reply-threshold"`
	ClientDefaultRESP               int64  `conf:"client-default-resp"`
	EnableDebugCommand              string `conf:"enable-debug-command"`
	EnableModuleCommand             string `conf:"enable-module-command"`
	EnableProtectedConfigs          string `conf:"enable-protected-configs"`
	HideUserDataFromLog             bool   `conf:"hide-user-data-from-log"`
	HLLSparseMaxBytes               int64  `conf:"hll-sparse-max-bytes"`
	Hz                              int64  `conf:"hz"`
	KeyLoadDelay                    int64  `conf:"key-load-delay"`
	KeyMemoryHistograms             bool   `conf:"key-memory-histograms"`
	LatencyMonitorThreshold         int64  `conf:"latency-monitor-threshold"`
	LatencyTracking                 bool   `conf:"latency-tracking"`
	LazyExpireNestedArbitraryKeys   bool   `conf:"lazyexpire-nested-arbitrary-keys"`
	LazyFreeLazyEviction            bool   `conf:"lazyfree-lazy-eviction"`
	LazyFreeLazyExpire              bool   `conf:"lazyfree-lazy-expire"`
	LazyFreeLazyServerDel           bool   `conf:"lazyfree-lazy-server-del"`
	LazyFreeLazyUserFlush           bool   `conf:"lazyfree-lazy-user-flush"`
	LuaEnableDeprecatedAPI          bool   `conf:"lua-enable-deprecated-api"`
	MasterAuth                      string `conf:"masterauth"`
	MasterUser                      string `conf:"masteruser"`
	MaxClients                      int64  `conf:"maxclients"`
	MaxMemory                       int64  `conf:"maxmemory"`
	MaxMemoryPolicy                 string `conf:"maxmemory-policy"`
	MaxMemorySamples                int64  `conf:"maxmemory-samples"`
	MigrationHandoffMaxLagBytes     int64  `conf:"cluster-slot-migration-handoff-max-lag-bytes"`
	MigrationMaxArchivedTasks       int64  `conf:"cluster-slot-migration-max-archived-tasks"`
	MigrationSyncBufferDrainTimeout int64  `conf:"cluster-slot-migration-sync-buffer-drain-timeout"`
	MigrationWritePauseTimeout      int64  `conf:"cluster-slot-migration-write-pause-timeout"`
	MinReplicasMaxLag               int64  `conf:"min-replicas-max-lag"`
	MinReplicasToWrite              int64  `conf:"min-replicas-to-write"`
	Mode                            string `conf:"mode"`
	Port                            int64  `conf:"port"`
	PropagationErrorBehavior        string `conf:"propagation-error-behavior"`
	ProtoMaxBulkLen                 int64  `conf:"proto-max-bulk-len"`
	RDBChecksum                     bool   `conf:"rdbchecksum"`
	RDBCompression                  bool   `conf:"rdbcompression"`
	RDBKeySaveDelay                 int64  `conf:"rdb-key-save-delay"`
	ReplBacklogSize                 int64  `conf:"repl-backlog-size"`
	ReplBacklogTTL                  int64  `conf:"repl-backlog-ttl"`
	ReplDisklessLoad                string `conf:"repl-diskless-load"`
	ReplDisklessSync                bool   `conf:"repl-diskless-sync"`
	ReplDisklessSyncDelay           int64  `conf:"repl-diskless-sync-delay"`
	ReplDisklessSyncMaxReplicas     int64  `conf:"repl-diskless-sync-max-replicas"`
	ReplicaAnnounced                bool   `conf:"replica-announced"`
	ReplicaAnnounceIP               string `conf:"replica-announce-ip"`
	ReplicaAnnouncePort             int64  `conf:"replica-announce-port"`
	ReplicaIgnoreDiskWriteErrors    bool   `conf:"replica-ignore-disk-write-errors"`
	ReplicaIgnoreMaxMemory          bool   `conf:"replica-ignore-maxmemory"`
	ReplicaOf                       string `conf:"replicaof"`
	ReplicaPriority                 int64  `conf:"replica-priority"`
	ReplicaReadOnly                 bool   `conf:"replica-read-only"`
	ReplicaServeStaleData           bool   `conf:"replica-serve-stale-data"`
	ReplPingReplicaPeriod           int64  `conf:"repl-ping-replica-period"`
	ReplRDBChannel                  bool   `conf:"repl-rdb-channel"`
	ReplTimeout                     int64  `conf:"repl-timeout"`
	RequirePass                     string `conf:"requirepass"`
	ShutdownTimeout                 int64  `conf:"shutdown-timeout"`
	SlowlogLogSlowerThan            int64  `conf:"slowlog-log-slower-than"`
	SlowlogMaxLen                   int64  `conf:"slowlog-max-len"`
	StopWritesOnBgsaveError         bool   `conf:"stop-writes-on-bgsave-error"`
	StreamIDMPDuration              int64  `conf:"stream-idmp-duration"`
	StreamIDMPMaxSize               int64  `conf:"stream-idmp-maxsize"`
	StreamNodeMaxEntries            int64  `conf:"stream-node-max-entries"`
	Timeout                         int64  `conf:"timeout"`
	TrackingTableMaxKeys            int64  `conf:"tracking-table-max-keys"`

	AllChannelsByDefault bool // acl-pubsub-default
	Bind                 []string
	Events               event.Class // notify-keyspace-events
	LatencyPercentiles   []Percentile
	Save                 []SavePoint
	SlotStats            SlotStats
	StreamNode           stream.Limits
	// EvictVolatile and EvictBy are the two halves of maxmemory-policy. EvictBy is lru, lrm, lfu, ttl, random or empty.
	EvictVolatile bool
	EvictBy       string
	// MinReplicas is how many good replicas a write needs. It is zero if min-replicas-max-lag is.
	MinReplicas int64
	// SyncBufferLimit limits the stream bytes buffered while the snapshot loads; the rest waits at the sender. Mirrors
	// replication.c:replDataBufReadFromConn.
	SyncBufferLimit int64
}

// Percentile is one of latency-tracking-info-percentiles.
type Percentile struct {
	Text  string
	Value float64
}

// SavePoint triggers a snapshot after Seconds if there were at least Changes changes.
type SavePoint struct{ Seconds, Changes int64 }

// SlotStats are the metrics that cluster-slot-stats-enabled turns on.
type SlotStats struct{ CPU, Net, Memory bool }

// ParseSettings returns the current values of a configuration. They were checked when they were set, so it cannot fail.
func ParseSettings(c *config.Config) (s Settings) {
	for field, value := range reflect.ValueOf(&s).Elem().Fields() {
		switch name := field.Tag.Get("conf"); {
		case name == "":
		case value.Kind() == reflect.Bool:
			value.SetBool(c.Bool(name))
		case value.Kind() == reflect.String:
			value.SetString(c.Text(name))
		default:
			value.SetInt(c.Int(name))
		}
	}
	s.AllChannelsByDefault = c.Text("acl-pubsub-default") == "allchannels"
	s.Bind = strings.Fields(c.Text("bind"))
	s.Events = event.Parse(c.Text("notify-keyspace-events"))
	for text := range strings.FieldsSeq(c.Text("latency-tracking-info-percentiles")) {
		if value, err := strconv.ParseFloat(text, 64); err == nil {
			s.LatencyPercentiles = append(s.LatencyPercentiles, Percentile{text, value})
		}
	}
	for words := strings.Fields(c.Text("save")); len(words) > 1; words = words[2:] {
		seconds, _ := strconv.ParseInt(words[0], 10, 64)
		changes, _ := strconv.ParseInt(words[1], 10, 64)
		s.Save = append(s.Save, SavePoint{seconds, changes})
	}
	has := func(metric string) bool {
		words := strings.Fields(c.Text("cluster-slot-stats-enabled"))
		return slices.Contains(words, "yes") || slices.Contains(words, metric)
	}
	s.SlotStats = SlotStats{CPU: has("cpu"), Net: has("net"), Memory: has("mem")}
	s.StreamNode = stream.Limits{NodeBytes: c.Int("stream-node-max-bytes"), NodeEntries: s.StreamNodeMaxEntries}
	keys, by, _ := strings.Cut(s.MaxMemoryPolicy, "-")
	s.EvictVolatile, s.EvictBy = keys == "volatile", by
	if s.MinReplicasMaxLag > 0 {
		s.MinReplicas = s.MinReplicasToWrite
	}
	s.SyncBufferLimit = cmp.Or(c.Int("replica-full-sync-buffer-limit"), c.OutputLimit("replica").Hard, math.MaxInt64)
	return s
}
