package stats

import "github.com/slotdiff/slotdiff/node/internal/clock"

// rate is a per-second average over the last samples. Mirrors server.c:trackInstantaneousMetric.
type rate struct {
	value   int64      // the counter at the last sample
	at      clock.Mono // the time of that sample, or zero before the first
	samples [16]int64
	next    int
}

// sampleInterval is in ms.
const sampleInterval = 100

func (p *rate) sample(value int64, now clock.Mono) {
	if p.at != 0 && now <= p.at {
		return
	}
	if p.at != 0 {
		p.samples[p.next] = (value - p.value) * 1000 / now.Sub(p.at)
		p.next = (p.next + 1) % len(p.samples)
	}
	p.value, p.at = value, now
}

func (p *rate) perSecond() int64 {
	sum := int64(0)
	for _, s := range p.samples {
		sum += s
	}
	return sum / int64(len(p.samples))
}

// rates are the instantaneous metrics of INFO.
type rates struct{ commands, received, sent, masterIn, replicaIn, turns, busy rate }

// Sample updates the instantaneous metrics and the memory peak.
func (s *Stats) Sample() {
	if s.Clock.Mono.Sub(s.rates.commands.at) < sampleInterval {
		return
	}
	u, p := s.Gauges.Traffic(), &s.rates
	p.commands.sample(s.Commands, s.Clock.Mono)
	p.received.sample(u.Received, s.Clock.Mono)
	p.sent.sample(u.Sent, s.Clock.Mono)
	p.masterIn.sample(u.MasterIn, s.Clock.Mono)
	p.replicaIn.sample(u.ReplicaIn, s.Clock.Mono)
	p.turns.sample(s.Cycles, s.Clock.Mono)
	p.busy.sample(u.Busy, s.Clock.Mono)
	s.peak.note(int64(UsedMemory()), s.Clock.Now)
}

// highWater is the peak memory usage and its time.
type highWater struct {
	bytes int64
	at    clock.Real
}

func (h *highWater) note(used int64, now clock.Real) {
	if used > h.bytes {
		h.bytes, h.at = used, now
	}
}
