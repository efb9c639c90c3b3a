package bus

import (
	"fmt"
	"slices"
)

// Dialect is a variant of the bus. The dialects share the full header, the message types and extensions 0 to 3. The zero value is Redis,
// and the package's functions are the methods of that dialect.
type Dialect uint8

// The dialects.
const (
	// Redis is the bus of Redis and Redict, and of Valkey before 8.0.
	Redis Dialect = iota
	// Valkey adds light packets, three node flags and extensions 4 to 8. Its extension 4 is not Redis's.
	Valkey
)

// Dialects lists the dialects.
func Dialects() []Dialect { return []Dialect{Redis, Valkey} }

var dialectNames = []string{"redis", "valkey"}

// String is "redis" or "valkey".
func (d Dialect) String() string { return dialectNames[d] }

// ParseDialect reads what String writes.
func ParseDialect(s string) (Dialect, error) {
	i := slices.Index(dialectNames, s)
	if i < 0 {
		return Redis, fmt.Errorf("unknown bus dialect %q: want redis or valkey", s)
	}
	return Dialect(i), nil
}

// Detect returns the dialect of the node that sent a frame. A node that speaks Valkey's says in every full header that it takes light
// packets.
func Detect(frame []byte) Dialect {
	if v := View(frame); IsLight(frame) || v.Whole() && v.Flags().Has(FlagLightPublish) {
		return Valkey
	}
	return Redis
}

const valkeyPrefixLen = offType + 2

// PrefixLen is how many bytes must be there before a node judges the signature and the length of a packet.
func (d Dialect) PrefixLen() int {
	if d == Valkey {
		return valkeyPrefixLen
	}
	return PrefixLen
}

// FrameLen is [FrameLen] in the dialect. Valkey waits for the type, because the least length depends on it, so the length that
// escapes its checks is 14, not eight (cluster_legacy.c:clusterReadHandler).
func (d Dialect) FrameLen(b []byte) (int, error) {
	switch {
	case d == Redis:
		return FrameLen(b)
	case len(b) < d.PrefixLen():
		return 0, nil
	}
	n, light := View(b).TotLen(), View(b).Light()
	switch {
	case n == valkeyPrefixLen:
		return valkeyPrefixLen, nil
	case string(b[:4]) != Signature:
		return 0, errSignature
	case light && n < LightHeaderLen:
		return 0, errLengthBelowLightHeader
	case !light && n < HeaderLen:
		return 0, errLengthBelowHeader
	}
	return int(n), nil
}

// AnyFrameLen is [FrameLen] for a link whose dialect is unknown: it frames whatever a node of some dialect would. It returns 0 until it
// can decide, which for a length that only Valkey allows takes the bytes of Valkey's prefix.
func AnyFrameLen(b []byte) (int, error) {
	n, err := FrameLen(b)
	if err == nil {
		return n, nil
	}
	if announced := View(b).TotLen(); announced == valkeyPrefixLen || announced >= LightHeaderLen && string(b[:4]) == Signature {
		return Valkey.FrameLen(b)
	}
	return 0, err
}

// PeekPrefix waits for as many bytes as [AnyFrameLen] needs to decide, and returns them unread. r is usually a [bufio.Reader].
func PeekPrefix(r interface{ Peek(n int) ([]byte, error) }) ([]byte, error) {
	b, err := r.Peek(PrefixLen)
	if n, invalid := AnyFrameLen(b); err == nil && invalid == nil && n == 0 {
		return r.Peek(Valkey.PrefixLen())
	}
	return b, err
}

// CutAnyFrame is [CutFrame] by [AnyFrameLen].
func CutAnyFrame(b []byte) (frame, rest []byte, err error) { return cutFrame(b, AnyFrameLen) }

// CutFrame is [CutFrame] in the dialect.
func (d Dialect) CutFrame(b []byte) (frame, rest []byte, err error) { return cutFrame(b, d.FrameLen) }

// Check is [Check] in the dialect.
func (d Dialect) Check(frame []byte) Verdict {
	if d == Redis {
		return Check(frame)
	}
	r := checkValkey(frame)
	return Verdict{Action: r.Action(), Rule: r}
}

// Rules lists the rules that [Dialect.Check] can name.
func (d Dialect) Rules() []Rule {
	if d == Redis {
		return Rules()
	}
	return slices.Clone(valkeyRules)
}

// FlagsText is [NodeFlags.String] with the names of the dialect. [ParseNodeFlags] reads those of every dialect.
func (d Dialect) FlagsText(f NodeFlags) string {
	return string(d.flagNames().appendBits(nil, uint64(f)))
}

// ExtName is [ExtType.String] with the names of the dialect.
func (d Dialect) ExtName(t ExtType) string { return string(d.extNames().append(nil, uint64(t))) }

func (d Dialect) flagNames() *names {
	if d == Valkey {
		return &valkeyFlagNames
	}
	return &flagNames
}

func (d Dialect) extNames() *names {
	if d == Valkey {
		return &valkeyExtNames
	}
	return &extNames
}
