package command

import "testing"

// The ID names an entry of 1970, so it is too old from the start. Redis drops such IDs once a second, not in every tick.
func TestIdempotentIDsExpireOnceASecond(t *testing.T) {
	r := newRig(t)
	r.run(`a XADD {b}s 5-0 f v => $3|5-0
a XADD {b}s 5-1 f v => $3|5-1
advance 100
a XIDMPRECORD {b}s p i 5-1 => +OK
advance 900
a XIDMPRECORD {b}s p i 5-0 => -ERR IID already exists for this producer with a different stream ID
advance 100
a XIDMPRECORD {b}s p i 5-0 => +OK`)
}
