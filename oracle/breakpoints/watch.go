package breakpoints

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"unsafe"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Watch finds out which lines the servers of one run execute, and during which of the run's steps. Its hits also count in [Set.Hits].
type Watch struct {
	set   *Set
	lines []int
	file  *os.File
	err   error
}

// Watch returns the context in which to start the servers that are to be watched. They get breakpoints only on lines, which are indexes into
// those of [Set.Arm].
func (s *Set) Watch(ctx context.Context, lines []int) (context.Context, *Watch, error) {
	var addresses []uint64
	for _, i := range lines {
		addresses = append(addresses, s.lines[i].Addresses...)
	}
	file, err := os.OpenFile(s.table(s.watches.Add(1)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return ctx, nil, err
	}
	if _, err := file.Write(s.encode(addresses)); err != nil {
		return ctx, nil, errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	w := &Watch{set: s, lines: lines, file: file}
	return runenv.With(ctx, func(env *runenv.Env) { env.BreakpointTable = file.Name() }), w, nil
}

// At notes that a step begins, so that later hits are attributed to that step. Before the first call, the step is zero. w may be nil.
func (w *Watch) At(step int) {
	if w != nil && w.err == nil {
		_, w.err = w.file.WriteAt(binary.LittleEndian.AppendUint32(nil, uint32(step)), int64(unsafe.Offsetof(head{}.Step)))
	}
}

// End is called after the servers have ended. It returns the lines that have run, each with the step of its first hit.
func (w *Watch) End() (ran map[int]int, _ error) {
	steps, servers, err := readTable(w.file.Name())
	ran = map[int]int{}
	for _, i := range w.lines {
		for _, address := range w.set.lines[i].Addresses {
			step, isHit := steps[address]
			if earlier, has := ran[i]; isHit && (!has || step < earlier) {
				ran[i] = step
			}
		}
	}
	w.set.mu.Lock()
	defer w.set.mu.Unlock()
	for address := range steps {
		w.set.watched[address] = true
	}
	w.set.watchedServers += servers
	return ran, errors.Join(w.err, err, w.file.Close(), os.Remove(w.file.Name()))
}
