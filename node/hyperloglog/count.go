package hyperloglog

import "math"

// histogram counts the registers of each rank.
type histogram [1 << width]int

// Count estimates the number of distinct elements added. ok is false if a sparse HLL is corrupt.
func (h HLL) Count() (n uint64, ok bool) {
	if h.Dense() {
		return countDense((*[denseSize]byte)(h)), true
	}
	var ranks histogram
	if !h.runs(func(_, length int, rank byte) { ranks[rank] += length }) {
		return 0, false
	}
	return ranks.estimate(), true
}

// Count estimates the number of distinct elements in the merged HLLs.
func (u *Union) Count() uint64 { return countDense(&u.dense) }

func countDense(h *[denseSize]byte) uint64 {
	var lanes [8]histogram // neighbors often have the same rank, and would wait for each other's increment
	for g := range groups {
		v := group(h, g)
		lanes[0][v&rankMask]++
		lanes[1][v>>width&rankMask]++
		lanes[2][v>>(2*width)&rankMask]++
		lanes[3][v>>(3*width)&rankMask]++
		lanes[4][v>>(4*width)&rankMask]++
		lanes[5][v>>(5*width)&rankMask]++
		lanes[6][v>>(6*width)&rankMask]++
		lanes[7][v>>(7*width)&rankMask]++
	}
	var ranks histogram
	for i := range lanes {
		for rank, n := range &lanes[i] {
			ranks[rank] += n
		}
	}
	return ranks.estimate()
}

// estimate is the improved raw estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches". Products are
// rounded before they are added, as in every build of Redis. Mirrors hyperloglog.c:hllCount.
func (ranks *histogram) estimate() uint64 {
	const m = float64(Registers)
	const alpha = 0.721347520444481703680 // 0.5/ln(2)
	z := m * tau((m-float64(ranks[rankBits+1]))/m)
	for i := rankBits; i >= 1; i-- {
		z += float64(ranks[i])
		z *= 0.5
	}
	z += float64(m * sigma(float64(ranks[0])/m))
	return uint64(math.Round(alpha * m * m / z))
}

func sigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	y, z := 1.0, x
	for {
		x *= x
		last := z
		z += float64(x * y)
		y += y
		if z == last {
			return z
		}
	}
}

func tau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	y, z := 1.0, 1-x
	for {
		x = math.Sqrt(x)
		last := z
		y *= 0.5
		z -= float64(float64((1-x)*(1-x)) * y)
		if z == last {
			return z / 3
		}
	}
}
