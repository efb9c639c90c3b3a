package server

// recentPeak is the largest value of the last eight seconds (CLIENTS_PEAK_MEM_USAGE_SLOTS).
type recentPeak [8]struct{ second, value int64 }

// note records a value at a time in ms.
func (p *recentPeak) note(now, value int64) {
	second := now / 1000
	if s := &p[second%int64(len(p))]; s.second != second || s.value < value {
		s.second, s.value = second, value
	}
}

func (p *recentPeak) value(now int64) (peak int64) {
	for _, s := range p {
		if now/1000-s.second < int64(len(p)) {
			peak = max(peak, s.value)
		}
	}
	return peak
}
