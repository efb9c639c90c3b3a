package lua

import "math"

// This file has the functions for which Go's package math and the C library of Redis give visibly different results.
//
// Go's Pow can be several units in the last place off, and its Log10(1000) is below 3. The functions here compute with about 100 bits and
// round once, so they agree with glibc except where glibc itself does not round correctly.

// Invalid is the NaN that an invalid operation gives on x86-64. It prints as "-nan".
var Invalid = math.Float64frombits(0xfff8 << 48)

// wide is the number hi + lo, where lo is below the last place of hi.
type wide struct{ hi, lo float64 }

var (
	ln2    = wide{math.Ln2, 2.319046813846299558e-17}
	log10e = wide{math.Log10E, 1.098319650216765073e-17}
)

func normalized(big, small float64) wide {
	sum := big + small
	return wide{sum, small - (sum - big)}
}

func (a wide) plus(b wide) wide {
	sum := a.hi + b.hi
	part := sum - a.hi
	return normalized(sum, (a.hi-(sum-part))+(b.hi-part)+a.lo+b.lo)
}

func (a wide) times(b wide) wide {
	product := float64(a.hi * b.hi)
	return normalized(product, math.FMA(a.hi, b.hi, -product)+a.hi*b.lo+a.lo*b.hi)
}

func (a wide) over(b wide) wide {
	q := a.hi / b.hi
	return normalized(q, a.plus(b.times(wide{-q, 0})).hi/b.hi)
}

// inverses holds 1/n.
var inverses = func() (table [32]wide) {
	for n := 1; n < len(table); n++ {
		table[n] = wide{1, 0}.over(wide{float64(n), 0})
	}
	return table
}()

// log returns the logarithm of a positive, finite x, from the series of 2*atanh((m-1)/(m+1)).
func log(x float64) wide {
	m, exponent := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, exponent = 2*m, exponent-1
	}
	z := wide{m - 1, 0}.over(wide{m, 0}.plus(wide{1, 0}))
	square, sum := z.times(z), wide{}
	for n := 31; n >= 1; n -= 2 {
		sum = sum.times(square).plus(inverses[n])
	}
	return sum.times(wide{2 * z.hi, 2 * z.lo}).plus(ln2.times(wide{float64(exponent), 0}))
}

// exp returns e^x for an x between -750 and 750.
func exp(x wide) float64 {
	k := math.Round(x.hi / math.Ln2)
	r := x.plus(ln2.times(wide{-k, 0}))
	sum := wide{1, 0}
	for n := 18; n >= 1; n-- {
		sum = sum.times(r).times(inverses[n]).plus(wide{1, 0})
	}
	return math.Ldexp(sum.hi, int(k))
}

const expRange = 750

// Exp returns e^x.
func Exp(x float64) float64 {
	if !(math.Abs(x) < expRange) {
		return math.Exp(x)
	}
	return exp(wide{x, 0})
}

// Log returns the natural logarithm.
func Log(x float64) float64 {
	if x > 0 && x <= math.MaxFloat64 {
		return log(x).hi
	}
	return math.Log(x)
}

// Log10 returns the decimal logarithm.
func Log10(x float64) float64 {
	if x > 0 && x <= math.MaxFloat64 {
		return log(x).times(log10e).hi
	}
	return math.Log(x)
}

// Pow returns x^y.
func Pow(x, y float64) float64 {
	integer := y == math.Trunc(y)
	odd := integer && math.Abs(y) < 1<<53 && int64(y)&1 == 1
	switch {
	case y == 0 || x == 1:
		return 1
	case math.IsNaN(x) && odd:
		return math.Abs(x) // glibc negates a negative base
	case math.IsNaN(x):
		return x
	case math.IsNaN(y):
		return y
	case x == 0 || math.IsInf(x, 0) || math.IsInf(y, 0):
		return math.Pow(x, y)
	case x < 0 && !integer:
		return Invalid
	case x < 0 && odd:
		return -positivePow(-x, y)
	}
	return positivePow(math.Abs(x), y)
}

func positivePow(x, y float64) float64 {
	if n := int(y); y >= 1 && y <= 64 && float64(n) == y && x > 1e-4 && x < 1e4 || y == 2 && x > 1e-100 && x < 1e100 {
		result := wide{1, 0}
		for base := (wide{x, 0}); n > 0; n >>= 1 {
			if n&1 == 1 {
				result = result.times(base)
			}
			base = base.times(base)
		}
		return result.hi
	}
	if x == 1 {
		return 1
	}
	l := log(x)
	if estimate := l.hi * y; math.Abs(estimate) >= expRange {
		return math.Exp(estimate)
	}
	return exp(l.times(wide{y, 0}))
}
