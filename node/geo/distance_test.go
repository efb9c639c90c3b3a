package geo

import (
	"math"
	"math/rand/v2"
	"testing"
)

// The rough functions never change which side of a limit a distance is on.
func TestWithinAsDistance(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	scaled := func() float64 { return (r.Float64() - 0.5) * math.Pow(10, -8*r.Float64()) }
	for range 20_000 {
		a := Point{r.Float64()*300 - 150, r.Float64()*140 - 70}
		b := Point{a.Longitude + 60*scaled(), a.Latitude + 30*scaled()}
		exact := Distance(a, b)
		if limit := exact * (1 + scaled()); within(a, b, limit) != (exact <= limit) {
			t.Fatalf("%v and %v are %v apart, and the limit is %v", a, b, exact, limit)
		}
	}
}
