package cmdgen

import (
	"math"
	"strconv"

	fuzz "github.com/google/gofuzz"
)

// values are the pools of an episode, by use. Pools make values recur, and generating a value costs more than sending it.
type values [uses][][]byte

// drawn holds the values that gofuzz generates.
type drawn struct {
	Words   [24]word
	Numbers [12]number
	Floats  [10]float
}

type (
	word   []byte
	number int64
	float  float64
)

// edges are numbers at which parsers and counters break.
var edges = []int64{
	0, 1, -1, 2, 3, 7, 10, 100, 255, 256, 32767, 65536, math.MaxInt32, math.MinInt32, math.MaxInt32 + 1,
	math.MaxInt64, math.MinInt64, math.MaxInt64 - 1, math.MaxUint32,
}

// durations are invalid, end at once, or last longer than any episode.
var durations = Texts("10000000", "200000000", strconv.Itoa(shortestTTL), "0", "-1", "9223372036854775807", "x", "-9223372036854775808")

// hashes are all well-formed. Redis 8.6 replies twice to SET with GET and a malformed one (docs/generated/findings.md), which would end a stream.
var hashes = Texts("0123456789abcdef", "b6acb9d84a38ff74", "FFFFFFFFFFFFFFFF")

// newValues draws the values of a seed.
func newValues(seed uint64, t *Topology, nodes [][]byte) *values {
	f := fuzz.NewWithSeed(int64(seed)).NilChance(0).Funcs(
		func(w *word, c fuzz.Continue) {
			switch c.Intn(8) {
			case 0:
				*w = []byte(strconv.Itoa(c.Intn(20)))
			case 1:
				*w = make([]byte, c.Intn(5))
				c.Read(*w)
			case 2:
				*w = []byte(strconv.FormatFloat(c.NormFloat64()*10, 'g', 4, 64))
			case 3:
				b := make([]byte, 20+c.Intn(100))
				for i := range b {
					b[i] = 'a' + byte(c.Intn(4))
				}
				*w = b
			default:
				*w = []byte{'a' + byte(c.Intn(6)), '0' + byte(c.Intn(3))}
			}
		},
		func(n *number, c fuzz.Continue) {
			if c.RandBool() {
				*n = number(edges[c.Intn(len(edges))])
			} else {
				*n = number(c.Int63n(2000) - 1000)
			}
		},
		func(n *float, c fuzz.Continue) {
			switch c.Intn(4) {
			case 0:
				*n = float(edges[c.Intn(len(edges))])
			case 1:
				*n = float(c.NormFloat64() * 1e10)
			default:
				*n = float(c.Intn(40)-20) / 4
			}
		},
	)
	var d drawn
	f.Fuzz(&d)
	v := &values{
		useWord:     Texts("a", "b", "c", "1", "2", "3", "10", "-1", "", "abc", "1.5", "f1", "f2", "f3"),
		useBig:      Texts("1", "1", "2", "-1", "10", "x", "9223372036854775807", "1.5", " 1", "01"),
		useIndex:    Texts("0", "1", "2", "-1", "-2", "3", "5", "-100", "100", "x", "9223372036854775807"),
		useDuration: durations,
		useUnixTime: Texts("4102444800000", "4102444800", "1", "0", "-1", "9223372036854775807", "x"),
		useScore:    Texts("0", "1", "-1", "2.5", "3", "inf", "-inf", "nan", "1e308", "0.1", "x", "+inf", "-0"),
		useBound:    Texts("0", "-1", "1", "(1", "-inf", "+inf", "[a", "(b", "-", "+", "5", "2", "(2.5", "x", "["),
		useBits:     Texts("0", "1", "7", "8", "9", "100", "-1", "x", "511", "4294967296", "#1"),
		usePattern:  Texts("*", "a*", "?1", "[a-c]*", "\\*", "", "nosuch*", "{*", "#", "k*->f1"),
		useCursor:   Texts("0", "0", "0", "x", "-1"),
		useTimeout:  Texts("0.001", "0.002", "0.003", "-1", "x", "inf", "1e400"),
		useEncoding: Texts("u8", "i8", "u1", "i64", "u63", "u64", "i16", "x8", "u0"),
		useProtocol: Texts("2", "3", "3", "4", "x"),
		useDB:       Texts("0", "0", "1", "-1", "x", "16"),
		useCount:    Texts("0", "-1", "1000", "x", "2147483648", "99999999999999999999", "01"),
		useSlot:     Texts("0", "16383", "16384", "-1", "x", "1", "5000"),
		useCommand:  Texts("GET", "set", "xread", "EVAL", "cluster|nodes", "config", "nosuch", "config|nosuch", "object|help"),
		useNode:     append(Texts("0000000000000000000000000000000000000000", "x", ""), nodes...),
		useScript:   scripts,
		useFunction: Texts("f", "g", "nosuch", ""),
		useBit:      Texts("0", "1"),
		useHash:     hashes,
		useStreamID: streamIDs,
		useMember:   members,
		useIdle:     idles,
	}
	for _, w := range d.Words {
		v[useWord] = append(v[useWord], w)
	}
	for _, n := range d.Numbers {
		b := strconv.AppendInt(nil, int64(n), 10)
		v[useBig], v[useWord] = append(v[useBig], b), append(v[useWord], b)
	}
	for _, n := range d.Floats {
		v[useScore] = append(v[useScore], strconv.AppendFloat(nil, float64(n), 'g', -1, 64))
	}
	for p := range t.Groups {
		for _, g := range t.Groups[p] {
			v[useSlot] = append(v[useSlot], strconv.AppendInt(nil, int64(g.Slot), 10))
		}
	}
	for _, s := range scripts {
		v[useDigest] = append(v[useDigest], digestOf(s))
	}
	v[useDigest] = append(v[useDigest], Texts("0000000000000000000000000000000000000000", "x")...)
	return v
}

// Texts converts words to the arguments of a command.
func Texts(ss ...string) [][]byte {
	out := make([][]byte, len(ss))
	for i, s := range ss {
		out[i] = []byte(s)
	}
	return out
}

// Strings is the inverse of [Texts].
func Strings(argv [][]byte) (words []string) {
	for _, a := range argv {
		words = append(words, string(a))
	}
	return words
}
