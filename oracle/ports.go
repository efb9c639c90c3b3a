package oracle

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// The range of client ports. They are never below the number of slots, so that a port in a transcript is not mistaken for a slot. Their bus
// ports (port + BusOffset) stay below 32768, where ephemeral ports begin.
const (
	PortMin   = 16400
	PortMax   = 22767
	BusOffset = 10000
)

// Port is a reserved pair of ports that was free when it was acquired. Until Release, no other caller gets it, in this or any other
// slotdiff process of the user.
type Port struct {
	client uint16
	once   sync.Once
}

// Client is the port for RESP.
func (p *Port) Client() uint16 { return p.client }

// Bus is the port for the cluster bus.
func (p *Port) Bus() uint16 { return p.client + BusOffset }

// Release ends the reservation. It is idempotent.
func (p *Port) Release() {
	p.once.Do(func() { ports.release(p.client) })
}

// AcquirePort reserves a pair of unused ports. Reservations end with the process, however it exits.
//
// Ports are handed out round-robin from a random start, so that each is reused as late as possible: the peers of a stopped node keep
// dialing it for a while, and must not reach an unrelated node.
func AcquirePort() (*Port, error) { return ports.acquire() }

// VirtualPort returns a pair for a server that opens no real port. Nothing is reserved.
func VirtualPort(client uint16) *Port {
	p := &Port{client: client}
	p.once.Do(func() {})
	return p
}

// KeepPorts prevents the reuse of pairs that are released from now on, until done is called. Use it when a peer that will dial those ports
// has yet to start. done is idempotent.
func KeepPorts() (done func()) { return ports.keep() }

// AvoidPorts keeps this process from handing out a pair that contains one of the numbers, until done is called, exactly once. A literal
// number in a case could otherwise be mistaken for an actor's port.
func AvoidPorts(numbers ...int) (done func()) { return ports.avoid(numbers) }

var ports allocator

type allocator struct {
	mu    sync.Mutex
	lock  *os.File // byte p-PortMin is locked while port p is taken or in quarantine
	next  int      // offset from PortMin
	taken [PortMax - PortMin + 1]bool
	freed []freed // quarantined pairs in order of release; their bytes stay locked
	keeps map[*time.Time]bool

	avoided [PortMax - PortMin + 1]int // the number of AvoidPorts calls that exclude each port
}

// freed is a pair that has been released.
type freed struct {
	off  int // offset from PortMin
	when time.Time
}

const (
	// quarantine is how long a released pair is not reused, because the peers of a stopped node dial it until they stop too. It also binds
	// other processes, unless this one exits, and then the peers are gone as well.
	quarantine = 30 * time.Second
	// shortQuarantine replaces quarantine when no other pair is left. On a fast machine, or with several processes, a full suite uses more
	// pairs within one quarantine than exist. Running peers stop within moments, and KeepPorts covers those that start later.
	shortQuarantine = 5 * time.Second
	// acquireTimeout is how long a caller waits for a pair.
	acquireTimeout = time.Minute
	// pollInterval is how often a waiting caller looks for a pair, since other processes release theirs without notice.
	pollInterval = 50 * time.Millisecond
)

// acquire waits if every pair is in use or quarantined. That lasts only briefly, and must not fail a case.
func (a *allocator) acquire() (*Port, error) {
	for late := clock.In(acquireTimeout); ; time.Sleep(pollInterval) {
		switch p, err := a.tryAcquire(); {
		case p != nil || err != nil:
			return p, err
		case late.Passed():
			return nil, resources.Note(&resources.Shortage{
				Of: "ports", Remedy: "free some",
				Err: fmt.Errorf("no free pair of client and bus ports between %d and %d after waiting %v", PortMin, PortMax, acquireTimeout),
			})
		}
	}
}

// tryAcquire returns nil and no error if no pair is available now.
func (a *allocator) tryAcquire() (*Port, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.openLock(); err != nil {
		return nil, fmt.Errorf("ports: %w", err)
	}
	a.endQuarantine(quarantine, len(a.freed))
	p, err := a.scan()
	if p == nil && err == nil && a.endQuarantine(shortQuarantine, 1) > 0 {
		p, err = a.scan()
	}
	return p, err
}

// openLock opens the lock file, unless it is open. The caller holds a.mu.
func (a *allocator) openLock() error {
	if a.lock != nil {
		return nil
	}
	// Ports belong to the machine, so the lock file must not depend on TMPDIR.
	dir, err := userDir("/tmp")
	if err != nil {
		dir, err = UserTempDir()
	}
	if err != nil {
		return err
	}
	a.next = rand.IntN(len(a.taken))
	a.lock, err = os.OpenFile(filepath.Join(dir, "ports"), os.O_RDWR|os.O_CREATE, 0o600)
	return err
}

// endQuarantine frees up to most pairs that were released at least rest ago, oldest first. It returns how many it freed.
func (a *allocator) endQuarantine(rest time.Duration, most int) (n int) {
	for n < most && len(a.freed) > 0 && time.Since(a.freed[0].when) >= rest && !a.kept(a.freed[0].when) {
		off := a.freed[0].off
		a.freed = a.freed[1:]
		a.taken[off] = false
		a.unlock(off)
		n++
	}
	return n
}

// keep implements KeepPorts.
func (a *allocator) keep() (done func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.keeps == nil {
		a.keeps = map[*time.Time]bool{}
	}
	since := time.Now()
	a.keeps[&since] = true
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.keeps, &since)
	}
}

// avoid implements AvoidPorts.
func (a *allocator) avoid(numbers []int) (done func()) {
	count := func(by int) {
		a.mu.Lock()
		defer a.mu.Unlock()
		for _, n := range numbers {
			if n > PortMax {
				n -= BusOffset
			}
			if n >= PortMin && n <= PortMax {
				a.avoided[n-PortMin] += by
			}
		}
	}
	count(1)
	return func() { count(-1) }
}

// kept reports whether KeepPorts still holds a pair that was released at the given time. The caller holds a.mu.
func (a *allocator) kept(when time.Time) bool {
	for since := range a.keeps {
		if !when.Before(*since) {
			return true
		}
	}
	return false
}

// scan tries every pair once.
func (a *allocator) scan() (*Port, error) {
	for range a.taken {
		off := a.next
		a.next = (a.next + 1) % len(a.taken)
		if a.taken[off] || a.avoided[off] > 0 {
			continue
		}
		switch err := a.setLock(off, syscall.F_WRLCK); {
		case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EACCES): // another process has the pair
			continue
		case err != nil:
			return nil, fmt.Errorf("ports: lock %s: %w", a.lock.Name(), err)
		}
		client := uint16(PortMin + off)
		if !portFree(client) || !portFree(client+BusOffset) {
			a.unlock(off)
			continue
		}
		a.taken[off] = true
		return &Port{client: client}, nil
	}
	return nil, nil
}

// setLock locks or unlocks one byte of the lock file, without waiting.
func (a *allocator) setLock(off int, kind int16) error {
	return syscall.FcntlFlock(a.lock.Fd(), setLockCommand, &syscall.Flock_t{Type: kind, Start: int64(off), Len: 1})
}

// isLockedByOther reports whether another process has locked a byte of the lock file.
func (a *allocator) isLockedByOther(off int) bool {
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: int64(off), Len: 1}
	return syscall.FcntlFlock(a.lock.Fd(), syscall.F_GETLK, &lock) == nil && lock.Type != syscall.F_UNLCK
}

func (a *allocator) unlock(off int) {
	if err := a.setLock(off, syscall.F_UNLCK); err != nil {
		panic("oracle: unlock a port: " + err.Error())
	}
}

func (a *allocator) release(client uint16) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.freed = append(a.freed, freed{off: int(client) - PortMin, when: time.Now()})
}

// UserTempDir returns the user's private directory below os.TempDir, which holds one directory per run. It creates it if necessary.
func UserTempDir() (string, error) {
	return userDir(os.TempDir())
}

// userDir returns the user's private directory below base.
func userDir(base string) (string, error) {
	dir := filepath.Join(base, "slotdiff-"+strconv.Itoa(os.Getuid()))
	if err := os.Mkdir(dir, 0o700); err != nil && !os.IsExist(err) {
		return "", err
	}
	fi, err := os.Lstat(dir)
	if err != nil {
		return "", err
	}
	if st, ok := fi.Sys().(*syscall.Stat_t); !fi.IsDir() || ok && int(st.Uid) != os.Getuid() {
		return "", fmt.Errorf("%s exists and is not a directory owned by this user: remove it, or set TMPDIR", dir)
	}
	return dir, nil
}
