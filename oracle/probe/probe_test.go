//go:build slow

package probe

import "testing"

func TestParseInfo(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		want Info
	}{
		"redis 8.6":  {"# Server\r\nredis_version:8.6.3\r\nredis_build_id:8cac\r\nredis_mode:cluster\r\nprocess_id:42\r\nrun_id:91\r\ntcp_port:20001\r\n", Info{"redis", "8.6.3", "8cac", 42, 20001, true, "8.6.3", false}},
		"valkey 9":   {"# Server\r\nredis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:9.1.2\r\nserver_mode:standalone\r\nredis_mode:standalone\r\n", Info{Product: "valkey", Version: "9.1.2", RedisVersion: "7.2.4"}},
		"fewest":     {"redis_version:1", Info{Product: "redis", Version: "1", RedisVersion: "1"}},
		"other fork": {"redis_version:7.0.0\nserver_name:fork\n", Info{Product: "fork", Version: "7.0.0", RedisVersion: "7.0.0"}},
		"kvrocks":    {"version:2.10.1\nkvrocks_version:2.10.1\nredis_version:4.0.0\ngcc_version:14.2.0\n", Info{Product: "kvrocks", Version: "2.10.1", RedisVersion: "4.0.0", OnceRedis: true}},
		"dragonfly":  {"redis_version:7.4.0\ndragonfly_version:df-v1.40.0\n", Info{Product: "dragonfly", Version: "1.40.0", RedisVersion: "7.4.0", OnceRedis: true}},
		"compiler":   {"redis_version:7.2.4\ngcc_version:12.2.0\nrust_version:1.95\n", Info{Product: "redis", Version: "7.2.4", RedisVersion: "7.2.4"}},
	} {
		got, err := ParseInfo(c.text)
		if err != nil || got != c.want {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, c.want)
		}
	}
	for _, text := range []string{"", "hello", "redis_version:8\nprocess_id:x", "redis_version:8\ntcp_port:99999"} {
		if got, err := ParseInfo(text); err == nil || got != (Info{}) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}
