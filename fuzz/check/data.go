package check

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Content is the state of one key. It is zero for a key that does not exist.
type Content struct {
	Values []string
	// TTL is zero for a key that does not expire.
	TTL time.Duration
}

// Dataset maps keys to their contents.
type Dataset map[string]Content

// ttlSlack is how much two readings of one expiry may differ. It is longer than any run.
const ttlSlack = time.Hour

// Differs describes how a content differs from want. It returns "" if it does not.
func (got Content) Differs(want Content) string {
	switch {
	case !slices.Equal(got.Values, want.Values):
		same := 0
		for same < min(len(got.Values), len(want.Values)) && got.Values[same] == want.Values[same] {
			same++
		}
		return fmt.Sprintf("after %d equal values it has %.20q, not %.20q", same, head(got.Values[same:]), head(want.Values[same:]))
	case got.TTL > 0 && want.TTL == 0:
		return "it has an expiry, and should have none"
	case got.TTL == 0 && want.TTL > 0:
		return "it has lost its expiry"
	case (got.TTL - want.TTL).Abs() > ttlSlack:
		return fmt.Sprintf("it expires in %v, not in %v", got.TTL, want.TTL)
	}
	return ""
}

func head(values []string) []string { return values[:min(4, len(values))] }

// Unchanged checks keys that all replicas had, and that no client has written since. exempt reports whether a key may differ.
func Unchanged(before, now Dataset, exempt func(key string) bool) *record.Violation {
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if how := now[key].Differs(before[key]); how != "" && !exempt(key) {
			return record.Violated(record.Integrity, "a key that no client changed is lost or altered", "%s: %s", key, how)
		}
	}
	return nil
}

// Moved checks that the source of a slot no longer has the keys that MIGRATE has moved. No client can create them there again.
func Moved(from, to string, moved, left []resp.Value) *record.Violation {
	for _, key := range moved {
		if slices.ContainsFunc(left, func(v resp.Value) bool { return slices.Equal(v.Str, key.Str) }) {
			return record.Violated(record.Placement, "a key is on two masters", "%s still has %.40q after MIGRATE to %s", from, key.Str, to)
		}
	}
	return nil
}
