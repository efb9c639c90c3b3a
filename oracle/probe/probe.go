// Package probe identifies a running server, using go-redis. It sends no command that changes the server.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

func init() {
	// go-redis would log failed dials to stderr, but this package returns them as errors.
	logging.Disable()
}

// Info is what a server reports about itself.
type Info struct {
	Product string // "redis" or "valkey", or another server's server_name, or the NAME of its field NAME_version
	Version string // its own version, not the Redis version it is compatible with
	BuildID string
	PID     int
	Port    uint16
	Cluster bool // runs in cluster mode
	// RedisVersion and OnceRedis are those of [oracle.Identity].
	RedisVersion string
	OnceRedis    bool
}

// bufferSize holds the reply to INFO server. A run makes thousands of clients, and go-redis gives each 64 KB by default.
const bufferSize = 4 << 10

// Client returns a client with one connection, no retries and no greeting beyond
// what the server needs. The caller closes it.
func Client(addr netip.AddrPort) *redis.Client { return ClientOver(nil, addr) }

// ClientOver is [Client] for a server that may have TLS.
func ClientOver(t *transport.TLS, addr netip.AddrPort) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr:            addr.String(),
		Protocol:        2,
		PoolSize:        1,
		MaxRetries:      -1,
		DialerRetries:   1,
		DisableIdentity: true,
		ReadBufferSize:  bufferSize,
		WriteBufferSize: bufferSize,
		DialTimeout:     clock.Forever, // the dialer has a limit of its own, which counts the server's own time
		Dialer: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := transport.DialTCP(ctx, addr, 5*time.Second)
			if err != nil {
				return nil, err
			}
			return t.Client(c), nil
		},
	})
}

// Ask reads INFO server.
func Ask(ctx context.Context, addr netip.AddrPort) (Info, error) {
	c := ClientOver(transport.In(ctx), addr)
	defer c.Close()
	defer closeWith(ctx, c)()
	return AskOver(ctx, c.WithTimeout(slowdown.Limit(ctx, c.Options().ReadTimeout)))
}

// closeWith closes the client when the context ends, because go-redis would go on waiting for a reply.
func closeWith(ctx context.Context, c *redis.Client) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = c.Close() })
}

// AskOver is like Ask, but uses the caller's client.
func AskOver(ctx context.Context, c *redis.Client) (Info, error) {
	var info Info
	text, err := c.Info(ctx, "server").Result()
	if err == nil {
		info, err = ParseInfo(text)
	}
	if err != nil {
		return Info{}, fmt.Errorf("INFO server of %s: %w", c.Options().Addr, cmp.Or(ctx.Err(), err))
	}
	return info, nil
}

// ParseInfo reads the text of INFO server.
func ParseInfo(text string) (Info, error) {
	info, err := parseInfo(text, "redis")
	if err == nil && info.Version == "" {
		err = errors.New("the redis_version field is missing")
	}
	if err != nil {
		return Info{}, err
	}
	return info, nil
}

// ReadInfo is ParseInfo for any server: a field that is missing or malformed is zero. The product is name unless the text
// names one or has a redis_version.
func ReadInfo(text, name string) Info {
	info, _ := parseInfo(text, name) // it has every field that could be read
	return info
}

func parseInfo(text, name string) (Info, error) {
	f, own := map[string]string{}, ""
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok {
			f[k] = v
			own = cmp.Or(own, productOf(k, v))
		}
	}
	if f["redis_version"] != "" {
		name = "redis"
	}
	name = cmp.Or(f["server_name"], own, name)
	info := Info{
		Product:      name,
		Version:      cmp.Or(versionPrefix.ReplaceAllString(f[name+"_version"], "$1"), f["redis_version"]),
		RedisVersion: f["redis_version"],
		OnceRedis:    f["redis_version"] != "" && f["server_name"] == "" && own != "",
		BuildID:      f["redis_build_id"],
		Cluster:      f["redis_mode"] == "cluster" || f["server_mode"] == "cluster",
	}
	var errs []error
	number := func(field string, bits int) uint64 {
		n, err := strconv.ParseUint(cmp.Or(f[field], "0"), 10, bits)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s %q is not a valid number", field, f[field]))
			return 0
		}
		return n
	}
	info.PID, info.Port = int(number("process_id", 31)), uint16(number("tcp_port", 16))
	return info, errors.Join(errs...)
}

// versionPrefix matches what precedes the numbers of a version such as "df-v1.40.0".
var versionPrefix = lazyre.New(`^(?:\w+-)?v(\d)`)

// components are the names in fields NAME_version that say what a server is built with or compatible with.
var components = strings.Fields(`redis valkey gcc clang msvc rust rustc go golang java jvm jdk python node dotnet runtime compiler os kernel
	glibc libc libevent libuv openssl tls lua luajit jemalloc mimalloc rocksdb leveldb sqlite rdb resp protocol api build server config`)

// productOf returns the product that a field of INFO names, or "".
func productOf(field, value string) string {
	name, ok := strings.CutSuffix(field, "_version")
	if !ok || value == "" || strings.Contains(name, "_") || slices.Contains(components, name) {
		return ""
	}
	return name
}

// Directives returns the names of all directives that the server has, or nil if CONFIG GET is unavailable.
func Directives(ctx context.Context, c *redis.Client) map[string]bool {
	all, err := c.ConfigGet(ctx, "*").Result()
	if err != nil || len(all) == 0 {
		return nil
	}
	names := make(map[string]bool, len(all))
	for name := range all {
		names[name] = true
	}
	return names
}

// Identity returns the part of an oracle.Identity that the server reported.
func (i Info) Identity() oracle.Identity {
	return oracle.Identity{Product: i.Product, Version: i.Version, RedisVersion: i.RedisVersion, OnceRedis: i.OnceRedis, BuildID: i.BuildID}
}
