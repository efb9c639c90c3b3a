package hyperloglog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// SelfTest adds many elements to a sparse and a dense HLL, and checks that their estimates agree and are close to the truth.
func SelfTest(seed uint64) error {
	const elements, limit = 100_000, 3000
	thin := New()
	full, _ := thin.MakeDense()
	next := 1
	for i := 1; i <= elements; i++ {
		element := binary.LittleEndian.AppendUint64(nil, uint64(i)^seed)
		thin, _, _ = thin.Add(element, limit)
		full, _, _ = full.Add(element, limit)
		if i != next {
			continue
		}
		next *= 10
		a, ok := thin.Count()
		b, _ := full.Count()
		if !ok || a != b {
			return errors.New("dense/sparse disagree")
		}
		most := math.Ceil(6 * 1.04 / math.Sqrt(Registers) * float64(i))
		if err := math.Abs(float64(a) - float64(i)); err > most {
			return fmt.Errorf("Too big error. card:%d abserr:%.0f", i, err) //nolint:staticcheck // Redis's wording
		}
	}
	return nil
}
