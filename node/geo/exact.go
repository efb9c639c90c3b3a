package geo

import "math"

// The C library that Redis uses rounds sin, cos and asin correctly for nearly every argument, and package math does not. The functions here
// therefore compute with twice the precision.

// wide is a double-double number: hi + lo, where lo is less than half a unit in the last place of hi.
type wide struct{ hi, lo float64 }

func twoSum(a, b float64) wide {
	s := a + b
	t := s - a
	return wide{s, (a - (s - t)) + (b - t)}
}

func (a wide) add(b wide) wide {
	s := twoSum(a.hi, b.hi)
	return twoSum(s.hi, s.lo+a.lo+b.lo)
}

func (a wide) mul(b wide) wide {
	p := a.hi * b.hi
	return twoSum(p, math.FMA(a.hi, b.hi, -p)+float64(a.hi*b.lo)+float64(a.lo*b.hi))
}

func (a wide) neg() wide { return wide{-a.hi, -a.lo} }

// div divides by an integer.
func (a wide) div(n float64) wide {
	q := a.hi / n
	return twoSum(q, (math.FMA(-q, n, a.hi)+a.lo)/n)
}

// inverse[n] is 1/n!.
var inverse = func() (out [30]wide) {
	out[0] = wide{hi: 1}
	for n := 1; n < len(out); n++ {
		out[n] = out[n-1].div(float64(n))
	}
	return out
}()

// smallTerms is the power from which the terms of the series are below 2^-49, so that their own rounding errors do not count.
const smallTerms = 16

// sineOf returns the sine of x plus the given number of right angles, for |x| up to 2π.
func sineOf(x float64, angles int) wide {
	rightAngle := wide{math.Pi / 2, 6.123233995736766e-17}
	n := math.Round(x / rightAngle.hi)
	r := wide{hi: x}.add(rightAngle.mul(wide{hi: -n}))
	square := r.mul(r).neg()
	quadrant := (int(n) + angles) & 3
	first := 1 - quadrant&1 // the first power of the series: that of the sine or of the cosine
	sum, k := wide{}, len(inverse)-2+first
	for ; k >= smallTerms; k -= 2 {
		sum.hi = float64(sum.hi*square.hi) + inverse[k].hi
	}
	for ; k >= 0; k -= 2 {
		sum = sum.mul(square).add(inverse[k])
	}
	if first == 1 {
		sum = sum.mul(r)
	}
	if quadrant >= 2 {
		return sum.neg()
	}
	return sum
}

func sin(x float64) float64 { return sineOf(x, 0).hi }
func cos(x float64) float64 { return sineOf(x, 1).hi }

// asin corrects the result of package math by a step of Newton's method.
func asin(x float64) float64 {
	y := math.Asin(x)
	slope := math.Cos(y)
	if slope < 1e-6 {
		return y
	}
	miss := wide{hi: x}.add(sineOf(y, 0).neg())
	return y + miss.hi/slope
}
