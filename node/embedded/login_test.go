//go:build slow

package embedded_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/slotdiff/slotdiff/node/embedded"
)

func TestStartAndRestartWithUsers(t *testing.T) {
	t.Parallel()
	const app, noDefault = "user app on >secret ~* +@all", "user default off"
	file := filepath.Join(t.TempDir(), "users.acl")
	if err := os.WriteFile(file, []byte(app+"\n"+noDefault+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, directives := range map[string][]string{
		"requirepass":        {app, `requirepass "two words"`},
		"no default user":    {app, noDefault},
		"default password":   {app, "requirepass overridden", "user default on >other +@all"},
		"restricted default": {app, "user default on nopass +ping"},
		"nopass":             {app + " -@admin", noDefault, "user root on nopass +@all"},
		"masteruser":         {app + " -psync", noDefault, "user r on >p +psync +replconf", "masteruser r", "masterauth p"},
		"aclfile":            {"aclfile " + strconv.Quote(file)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := embedded.Start(t, 1, 1, append(directives, "appendonly yes")...)
			ctx, addrs := t.Context(), cluster.Addrs()
			logIn := func(addr string) *redis.Client {
				c := redis.NewClient(&redis.Options{Addr: addr, Username: "app", Password: "secret"})
				t.Cleanup(func() { c.Close() })
				return c
			}
			master := logIn(addrs[0])
			err := master.Eval(ctx, "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[1])", []string{"k"}).Err()
			if name == "aclfile" {
				err = errors.Join(err, master.Do(ctx, "ACL", "SAVE").Err()) // the file then has only hashes
			}
			if err := errors.Join(err, cluster.Stop(addrs[1]), cluster.Stop(addrs[0]), cluster.Restart(addrs[0]), cluster.Restart(addrs[1])); err != nil {
				t.Fatal(err)
			}
			if keys, err := logIn(addrs[1]).DBSize(ctx).Result(); keys != 1 {
				t.Errorf("the replica has %d keys, want 1: %v", keys, err)
			}
		})
	}
}

func TestUnusableUsersAreRefused(t *testing.T) {
	t.Parallel()
	for directives, want := range map[string]string{
		"user default off":                                  "needs a user who may run INFO",
		"user default on nopass +@all -config":              "needs a user who may run INFO",
		"user default on +@all #" + strings.Repeat("a", 64): "not given as a hash",
		"user default on nopass +@all -psync":               "needs a user who may run PSYNC",
		"requirepass a\nmasterauth b":                       "masterauth do not log in",
		"masterauth b":                                      "masterauth do not log in",
		"aclfile missing.acl":                               "aclfile: open",
		`rename-command CLUSTER ""`:                         "refuses CLUSTER INFO",
		`rename-command INFO ""`:                            "embedded: INFO replication on node",
	} {
		cluster, err := embedded.New(1, 1, directives)
		if err == nil {
			cluster.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", directives, err, want)
		}
	}
	embedded.Start(t, 1, 0, "user default on nopass +@all -psync") // nothing replicates
}
