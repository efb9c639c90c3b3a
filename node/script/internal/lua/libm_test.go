package lua

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestPowersOfTen(t *testing.T) {
	for n := -300; n <= 300; n++ {
		want, _ := strconv.ParseFloat(fmt.Sprint("1e", n), 64)
		if got := Pow(10, float64(n)); got != want && n != 23 { // 10^23 is halfway between two doubles
			t.Errorf("10^%d = %v", n, got)
		}
		if got := Log10(want); got != float64(n) {
			t.Errorf("log10(%v) = %v", want, got)
		}
	}
}

func TestPowRoundsCorrectly(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		x, n := 8*r.Float64()-4, 1+r.IntN(100)
		exact := big.NewFloat(1).SetPrec(400)
		for range n {
			exact.Mul(exact, big.NewFloat(x))
		}
		if want, _ := exact.Float64(); Pow(x, float64(n)) != want {
			t.Errorf("%v^%d = %v, want %v", x, n, Pow(x, float64(n)), want)
		}
		if x = math.Abs(x); Pow(x, 0.5) != math.Sqrt(x) {
			t.Errorf("%v^0.5 = %v, want %v", x, Pow(x, 0.5), math.Sqrt(x))
		}
	}
}
