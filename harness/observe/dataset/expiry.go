package dataset

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

const (
	// soon is how close to its end a key's value is no longer compared.
	soon = 2 * time.Minute
	// rough is how far two readings of one expiry time may be apart if they come from TTL, which rounds, and whose reply may be late.
	rough = 10 * time.Second
)

// never and expired are what a server answers in the place of a time.
const (
	never   = -1
	expired = -2
)

const expiryTime = "expiry time"

// expiring is a key itself, or one of its fields.
type expiring struct{ aspect, field string }

func (k *Key) isSoon(at int64) bool { return at != never && at < k.readAt.Add(soon).UnixMilli() }

// expires adds the expiry times of some fields. The key itself has an empty name.
func (k *Key) expires(aspect string, fields []string, times ...resp.Value) {
	k.add(aspect, strings.Trim(text(resp.Value{Kind: resp.Array, Elems: times}), "[]"))
	for i := range min(len(fields), len(times)) {
		k.noteExpiry(expiring{aspect, fields[i]}, times[i].Int)
	}
}

// livesFor takes the reply to TTL, which is too rough to be a [Part].
func (k *Key) livesFor(ttl resp.Value) {
	const century = 100 * 365 * 24 * 60 * 60 // it keeps the sum from overflowing
	at := ttl.Int
	if at >= 0 {
		at = k.readAt.Add(time.Duration(min(at, century)) * time.Second).UnixMilli()
	}
	k.noteExpiry(expiring{aspect: expiryTime}, at)
}

func (k *Key) noteExpiry(what expiring, at int64) {
	k.Volatile = k.Volatile || k.isSoon(at)
	if at != expired {
		k.expiries[what] = at
	}
}

// expiresAlone returns what both copies of a key still have, and only one is about to lose. No time between the readings explains that.
func (k *Key) expiresAlone(other *Key, slack time.Duration) (_ expiring, found bool) {
	byName := func(a, b expiring) int { return cmp.Or(cmp.Compare(a.aspect, b.aspect), cmp.Compare(a.field, b.field)) }
	for _, what := range slices.SortedFunc(maps.Keys(k.expiries), byName) {
		own := k.expiries[what]
		theirs, shared := other.expiries[what]
		if shared && k.isSoon(own) != k.isSoon(theirs) && max(own-theirs, theirs-own) > (slack+rough).Milliseconds() {
			return what, true
		}
	}
	return expiring{}, false
}

func (k *Key) expiryText(what expiring) string {
	return strings.TrimSpace(what.field + " " + strconv.FormatInt(k.expiries[what], 10))
}
