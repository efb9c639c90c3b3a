package command

// Gauges are what a host measures. An engine whose host is none has zeros to tell.
type Gauges interface {
	// Micros is a clock that only goes forward, in microseconds from any moment.
	Micros() int64
	Usage() Usage
	// Traffic is the part of Usage that counts bytes, at less cost.
	Traffic() Usage
}

// Usage is what the process has used.
type Usage struct {
	Resident, Machine   int64 // bytes: of this process in memory, and the machine's whole memory
	UserCPU, SystemCPU  int64 // microseconds
	Received, Sent      int64 // bytes of clients
	MasterIn, ReplicaIn int64 // bytes of replication: what came from a master, what went to replicas

	OwnThread                      bool  // the host measures the processor time of the event loop:
	ThreadUserCPU, ThreadSystemCPU int64 // microseconds
	Busy                           int64 // microseconds that the event loop did not wait

	Reads, Writes               int64 // on the connections of clients
	RecentInput, RecentOutput   int64 // the most bytes that waited for one client in the last seconds
	RepliesGrown, RepliesShrunk int64 // times that a client's reply buffer was enlarged or released

	KeysToSave, KeysSaved int64 // of the save or rewrite in the background
	MigrateSockets        int   // that MIGRATE keeps open
}

// noGauges stands in for a host that measures nothing.
type noGauges struct{}

func (noGauges) Micros() int64  { return 0 }
func (noGauges) Usage() Usage   { return Usage{} }
func (noGauges) Traffic() Usage { return Usage{} }

// pace is how much of something there is in a second, over the last samples. Mirrors server.c:trackInstantaneousMetric.
type pace struct {
	value, at int64 // of the last sample, in ms
	samples   [16]int64
	next      int
}

// paceEvery is how many ms lie between two samples.
const paceEvery = 100

func (p *pace) sample(value, now int64) {
	if p.at != 0 && now <= p.at {
		return
	}
	if p.at != 0 {
		p.samples[p.next] = (value - p.value) * 1000 / (now - p.at)
		p.next = (p.next + 1) % len(p.samples)
	}
	p.value, p.at = value, now
}

func (p *pace) perSecond() int64 {
	sum := int64(0)
	for _, s := range p.samples {
		sum += s
	}
	return sum / int64(len(p.samples))
}

// paces are those that INFO shows.
type paces struct{ commands, received, sent, masterIn, replicaIn, turns, busy pace }

// sample measures what INFO shows by the second, and the peak of the memory.
func (e *Engine) sample() {
	if e.now-e.paces.commands.at < paceEvery {
		return
	}
	u, p := e.gauges.Traffic(), &e.paces
	p.commands.sample(e.stats.commands, e.now)
	p.received.sample(u.Received, e.now)
	p.sent.sample(u.Sent, e.now)
	p.masterIn.sample(u.MasterIn, e.now)
	p.replicaIn.sample(u.ReplicaIn, e.now)
	p.turns.sample(e.stats.turns, e.now)
	p.busy.sample(u.Busy, e.now)
	e.memory.note(int64(usedMemory()), e.now)
}

// highWater is the most memory that was in use.
type highWater struct{ bytes, at int64 }

func (h *highWater) note(used, now int64) {
	if used > h.bytes {
		h.bytes, h.at = used, now
	}
}
