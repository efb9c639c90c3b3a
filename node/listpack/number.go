package listpack

import "github.com/slotdiff/slotdiff/wire/resp"

// ParseInt is [resp.ParseInt]. A string that it accepts is stored as an integer.
func ParseInt(b []byte) (int64, bool) { return resp.ParseInt(b) }
