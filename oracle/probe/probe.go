// Package probe asks a running server what it is, through go-redis, the ordinary
// client. It refuses to ask anything that changes the server.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/slotdiff/slotdiff/oracle"
)

func init() {
	// go-redis reports failed dials on stderr by itself; every one of ours is an
	// error that is returned.
	logging.Disable()
}

// Info is what a server says of itself.
type Info struct {
	Product string // "redis" or "valkey", or another server's server_name
	Version string // its own version, not the Redis version it is compatible with
	BuildID string
	PID     int
	Port    uint16
	Cluster bool // runs in cluster mode
	RunID   string
}

// Client returns a client with one connection, no retries and no greeting beyond
// what the server needs. The caller closes it.
func Client(addr netip.AddrPort) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr:            addr.String(),
		Protocol:        2,
		PoolSize:        1,
		MaxRetries:      -1,
		DialerRetries:   1,
		DisableIdentity: true,
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			d := net.Dialer{Timeout: 5 * time.Second, KeepAlive: -1} // over loopback it only costs system calls
			return d.DialContext(ctx, network, addr)
		},
	})
}

// Ask reads INFO server.
func Ask(ctx context.Context, addr netip.AddrPort) (Info, error) {
	c := Client(addr)
	defer c.Close()
	return AskOver(ctx, c)
}

// AskServing is Ask of a server that serves: one that still loads its data answers INFO too, and may yet refuse to start.
func AskServing(ctx context.Context, addr netip.AddrPort) (Info, error) {
	c := Client(addr)
	defer c.Close()
	if err := c.Ping(ctx).Err(); err != nil && strings.HasPrefix(err.Error(), "LOADING ") {
		return Info{}, fmt.Errorf("PING of %s: %w", addr, err)
	}
	return AskOver(ctx, c)
}

// AskOver is Ask over a client of the caller's.
func AskOver(ctx context.Context, c *redis.Client) (Info, error) {
	text, err := c.Info(ctx, "server").Result()
	if err != nil {
		return Info{}, fmt.Errorf("INFO server of %s: %w", c.Options().Addr, err)
	}
	info, err := ParseInfo(text)
	if err != nil {
		return Info{}, fmt.Errorf("INFO server of %s: %w", c.Options().Addr, err)
	}
	return info, nil
}

// ParseInfo reads the text of INFO server.
func ParseInfo(text string) (Info, error) {
	info, err := parseInfo(text, "redis")
	if err == nil && info.Version == "" {
		err = errors.New("no redis_version in it")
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
	f := map[string]string{}
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok {
			f[k] = v
		}
	}
	if f["redis_version"] != "" {
		name = "redis"
	}
	name = cmp.Or(f["server_name"], name)
	info := Info{
		Product: name,
		Version: cmp.Or(f[name+"_version"], f["redis_version"]),
		BuildID: f["redis_build_id"],
		Cluster: f["redis_mode"] == "cluster" || f["server_mode"] == "cluster",
		RunID:   f["run_id"],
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

// Directives lists the names of all configuration directives the server knows,
// or nil where CONFIG GET is not to be had.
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

// Identity is the part of an oracle.Identity that the server itself told.
func (i Info) Identity() oracle.Identity {
	return oracle.Identity{Product: i.Product, Version: i.Version, BuildID: i.BuildID}
}
