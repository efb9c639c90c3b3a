package server

import (
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// limits caches the directives that limit client memory. It is rebuilt when the configuration changes.
type limits struct {
	changes uint64
	output  map[string]config.OutputLimit // by client class
	clients int64                         // maxmemory-clients in bytes; zero means no limit
}

// minClientsLimit is the lower bound of maxmemory-clients, in bytes.
const minClientsLimit = 128 << 10

// currentLimits returns the limits, rebuilding them if the configuration has changed.
func (s *server) currentLimits() *limits {
	l := &s.limits
	if l.changes == s.cfg.Changes() {
		return l
	}
	*l = limits{changes: s.cfg.Changes(), output: map[string]config.OutputLimit{}}
	for _, class := range []string{"normal", "replica", "pubsub"} {
		l.output[class] = s.cfg.OutputLimit(class)
	}
	if r := l.output["replica"]; r.Hard > 0 { // a partial resync may send the whole backlog at once
		r.Hard = max(r.Hard, s.cfg.Int("repl-backlog-size"))
		l.output["replica"] = r
	}
	l.clients = clientsLimit(s.cfg.Text("maxmemory-clients"), s.cfg.Int("maxmemory"))
	return l
}

// clientsLimit parses maxmemory-clients: bytes, or a percentage of maxmemory. Mirrors networking.c:getClientEvictionLimit.
func clientsLimit(value string, maxMemory int64) int64 {
	percent, isPart := strings.CutSuffix(value, "%")
	n, _ := strconv.ParseInt(percent, 10, 64) // validated when it was set
	if isPart {
		n = int64(float64(maxMemory) * float64(n) / 100)
	}
	if n == 0 {
		return 0
	}
	return max(n, minClientsLimit)
}

// Up to uncheckedOutput bytes of pending output are always allowed. Beyond that, unauthenticatedOutput limits a client that has not
// authenticated.
const (
	uncheckedOutput       = 16 << 10
	unauthenticatedOutput = 1 << 10
)

// overLimit reports whether a client's pending output exceeds its limit. Mirrors networking.c:checkClientOutputBufferLimits.
func (s *server) overLimit(c *conn) bool {
	n := c.queued() + int64(len(c.client.Out)) + c.client.Pending()
	if n <= uncheckedOutput {
		s.clearSoftLimit(c)
		return false
	}
	class := c.client.OutputClass()
	if class != "replica" {
		n = client.ReplyMemory(n)
	}
	if n > unauthenticatedOutput && s.engine.Unauthenticated(c.client) {
		return true
	}
	l := s.currentLimits().output[class]
	if l.Soft == 0 || n < l.Soft {
		s.clearSoftLimit(c)
	} else if c.overSoftSince == 0 {
		c.overSoftSince = s.now
		s.overSoftLimit[c] = true
	}
	return l.Hard > 0 && n >= l.Hard || c.overSoftSince != 0 && s.now-c.overSoftSince > l.Seconds*1000
}

func (s *server) clearSoftLimit(c *conn) {
	if c.overSoftSince != 0 {
		c.overSoftSince = 0
		delete(s.overSoftLimit, c)
	}
}

// closeOverLimit closes a client that has exceeded its output buffer limit.
func (s *server) closeOverLimit(c *conn) {
	s.engine.OutputLimitReached(c.client)
	s.closeClient(c)
}

// checkSoftLimits closes the clients that have been over their soft limit for too long, even if they have had no new output.
func (s *server) checkSoftLimits() {
	for c := range s.overSoftLimit {
		if s.overLimit(c) {
			s.closeOverLimit(c)
		}
	}
}

// queryLimits returns the directives that limit what a client may send.
func (s *server) queryLimits() resp.CommandLimits {
	return resp.CommandLimits{MaxBulk: s.cfg.Int("proto-max-bulk-len"), MaxQueryBuffer: s.cfg.Int("client-query-buffer-limit")}
}

// readSize returns how many bytes of commands are executed before their replies are flushed. A client with an output limit gets Redis's
// PROTO_IOBUF_LEN, so that a pipeline that stays within the limit on Redis does so here.
func (s *server) readSize(c *conn) int {
	if l := s.currentLimits().output[c.client.OutputClass()]; c.in.Unauthenticated || l.Hard > 0 || l.Soft > 0 {
		return 16 << 10
	}
	return readAtOnce
}

// updateMemory updates a client's share of the memory that maxmemory-clients limits. Mirrors server.c:updateClientMemUsageAndBucket.
func (s *server) updateMemory(c *conn) {
	limited, weight := s.currentLimits().clients != 0, int64(0)
	if !limited && c.memory == 0 {
		return
	}
	if limited && !c.dropped && c.client.Evictable() {
		weight = s.engine.MemoryOf(c.client)
	}
	s.clientMemory += weight - c.memory
	c.memory = weight
}

// evictClients closes the largest clients until the total is below maxmemory-clients. Mirrors networking.c:evictClients.
func (s *server) evictClients() {
	limit := s.currentLimits().clients
	if limit != s.measuredLimit || limit != 0 && s.clientMemory >= limit { // an idle client's memory can change too, so measure all again
		s.measuredLimit = limit
		for _, c := range s.conns {
			s.updateMemory(c)
		}
	}
	for limit != 0 && s.clientMemory >= limit {
		var largest *conn
		most := int64(math.MinInt64)
		for _, c := range s.conns {
			if c.memory > most && c.memory > 0 {
				largest, most = c, c.memory
			}
		}
		if largest == nil {
			return
		}
		s.engine.Evicted(largest.client)
		s.closeClient(largest)
	}
}
