package config

import (
	"maps"
	"slices"
	"strings"
)

// noEffect lists the directives that are accepted but have no effect, grouped by reason. docs/reference/node.md has the same table.
var noEffect = map[string]string{
	"there is no TLS": "tls-auth-clients tls-auth-clients-user tls-ca-cert-dir tls-ca-cert-file tls-cert-file tls-ciphers tls-ciphersuites tls-client-cert-file " +
		"tls-client-key-file tls-dh-params-file tls-key-file tls-prefer-server-ciphers tls-protocols tls-session-cache-size tls-session-cache-timeout " +
		"tls-session-caching max-new-tls-connections-per-cycle",
	"Go manages the memory": "activedefrag active-defrag-cycle-max active-defrag-cycle-min active-defrag-ignore-bytes active-defrag-max-scan-fields " +
		"active-defrag-threshold-lower active-defrag-threshold-upper activerehashing crash-memcheck-enabled disable-thp jemalloc-bg-thread " +
		"lazyfree-lazy-user-del replica-lazy-flush",
	"one thread runs all commands":                     "bio-cpulist io-threads lookahead prefetch-batch-max-size",
	"slotnode does not throttle this work":             "active-expire-effort dynamic-hz max-new-connections-per-cycle maxmemory-eviction-tenacity",
	"a crash always ends the process with exit code 1": "use-exit-on-panic",
	"every payload is checked":                         "sanitize-dump-payload",
	"there are no vector sets":                         "vset-force-single-threaded-execution",
	"commands are not sampled":                         "cluster-compatibility-sample-ratio",
	"the warning that it silences does not exist":      "ignore-warnings",
}

// noEffectReason maps each directive in noEffect to its reason.
var noEffectReason = func() map[string]string {
	m := map[string]string{}
	for reason, names := range noEffect {
		for name := range strings.FieldsSeq(names) {
			m[name] = reason
		}
	}
	return m
}()

// NoEffectNotices returns a sorted list of notices, one for each named directive that has a non-default value but no effect.
func (c *Config) NoEffectNotices(names ...string) []string {
	var out []string
	for _, name := range names {
		if d := must(name); noEffectReason[d.Name] != "" && c.values[d] != d.Default && c.values[d] != "no" { // "no" asks for nothing
			out = append(out, d.Name+" has no effect: "+noEffectReason[d.Name])
		}
	}
	slices.Sort(out)
	return out
}

// Touched returns the directives that a file or the command line set.
func (c *Config) Touched() []string { return slices.Collect(maps.Keys(c.touched)) }
