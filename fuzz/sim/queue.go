package sim

type eventKind uint8

const (
	evTick   eventKind = iota // a host's core is due to tick
	evWake                    // items arrive at a host
	evDial                    // a SYN arrives
	evResume                  // a paused host resumes
	evCall                    // a step of a slot migration is due
)

// event is something that happens at a virtual time. Simultaneous events happen in the order in which they were scheduled.
type event struct {
	at   int64
	seq  uint64
	kind eventKind
	gen  uint32 // host.tickGen for evTick, host.pauses for evResume
	host *host  // evTick, evWake, evResume
	end  *end   // evDial
	wake *wake  // evWake
	call func() // evCall
}

// wake lists the streams whose first items arrive at a host at the same time. The host reads them all before it asks its core for effects,
// as a server reads all sockets that are readable.
type wake struct {
	at   int64
	ends []*end
}

// queue is a binary heap of events, with the next one first.
type queue struct {
	heap []event
	seq  uint64
}

func (q *queue) before(i, j int) bool {
	a, b := &q.heap[i], &q.heap[j]
	return a.at < b.at || (a.at == b.at && a.seq < b.seq)
}

func (q *queue) push(ev event) {
	q.seq++
	ev.seq = q.seq
	q.heap = append(q.heap, ev)
	for i := len(q.heap) - 1; i > 0; {
		up := (i - 1) / 2
		if !q.before(i, up) {
			break
		}
		q.heap[i], q.heap[up] = q.heap[up], q.heap[i]
		i = up
	}
}

func (q *queue) pop() event {
	top := q.heap[0]
	last := len(q.heap) - 1
	q.heap[0] = q.heap[last]
	q.heap[last] = event{}
	q.heap = q.heap[:last]
	for i := 0; ; {
		least := i
		for c := 2*i + 1; c <= 2*i+2 && c < last; c++ {
			if q.before(c, least) {
				least = c
			}
		}
		if least == i {
			return top
		}
		q.heap[i], q.heap[least] = q.heap[least], q.heap[i]
		i = least
	}
}
