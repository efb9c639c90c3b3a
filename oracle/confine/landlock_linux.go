//go:build !portable

package confine

import (
	"fmt"
	"math"
	"os"
	"slices"
	"sync"

	"github.com/landlock-lsm/go-landlock/landlock"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/oracle"
)

// These are the versions of Landlock that first limit the truncation of files, and TCP.
const (
	abiFiles = 3
	abiPorts = 4
)

// support reports what the kernel can limit.
func support() (files, ports bool) {
	abi, err := ll.LandlockGetABIVersion()
	if err != nil {
		return false, false
	}
	return abi >= abiFiles, abi >= abiPorts
}

const (
	fileWrites   = ll.AccessFSWriteFile | ll.AccessFSTruncate
	folderWrites = fileWrites | ll.AccessFSRemoveDir | ll.AccessFSRemoveFile | ll.AccessFSMakeDir | ll.AccessFSMakeReg | ll.AccessFSMakeSock |
		ll.AccessFSMakeFifo | ll.AccessFSMakeSym | ll.AccessFSRefer
	allWrites = folderWrites | ll.AccessFSMakeChar | ll.AccessFSMakeBlock
)

// system has the files that hold nobody's data. A server sets its own oom_score_adj and the names of its threads in /proc.
var system = []string{"/dev/null", "/dev/zero", "/dev/full", "/proc"}

// Restrict confines the calling thread, and so every process that it starts. They may write at and below the paths in own. The goroutine must be
// locked to its thread, and never unlock it. The caller calls done once its process has ended, also after an error.
func (r *Rules) Restrict(own []string) (done func(), err error) {
	done = func() {}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return done, fmt.Errorf("confine: %w", err)
	}
	// The kernel copies all earlier rules for each new set, so the many rules for ports come last.
	err = restrictFiles(slices.Concat(own, r.Writable))
	if err == nil && !r.AnyPort {
		var foreign []uint16
		foreign, done = oracle.ForeignPorts()
		err = r.restrictPorts(foreign)
	}
	if err != nil {
		return done, fmt.Errorf("confine: %w", err)
	}
	return done, nil
}

func restrictFiles(writable []string) error {
	rules := []landlock.Rule{landlock.PathAccess(fileWrites, system...).IgnoreIfMissing()}
	for _, path := range writable {
		access := landlock.AccessFSSet(fileWrites)
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			access = folderWrites
		}
		rules = append(rules, landlock.PathAccess(access, path).IgnoreIfMissing())
	}
	fd, flags, err := landlock.Config{HandledAccessFS: allWrites}.NewRulesetFD(rules...)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return ll.LandlockRestrictSelf(fd, flags)
}

// portRules has the last set of rules for ports. Each port takes a system call, so the set is kept for as long as it fits.
var portRules struct {
	sync.RWMutex
	key string // describes what the set allows; it is empty until there is one
	fd  int
}

func (r *Rules) restrictPorts(foreign []uint16) error {
	foreign = slices.DeleteFunc(foreign, func(port uint16) bool { return !r.mayDial(port) })
	key := fmt.Sprint(r.OwnPorts, r.vacant, foreign)
	portRules.RLock()
	if portRules.key == key {
		defer portRules.RUnlock()
		return ll.LandlockRestrictSelf(portRules.fd, 0)
	}
	portRules.RUnlock()
	var rules []landlock.Rule
	for n := range math.MaxUint16 + 1 {
		if port := uint16(n); r.mayDial(port) && !slices.Contains(foreign, port) {
			rules = append(rules, landlock.ConnectTCP(port))
		}
	}
	// Each set forbids moving files between folders unless it says otherwise, even one that is only about ports.
	rules = append(rules, landlock.PathAccess(ll.AccessFSRefer, "/"))
	fd, _, err := landlock.Config{HandledAccessNet: ll.AccessNetConnectTCP, HandledAccessFS: ll.AccessFSRefer}.NewRulesetFD(rules...)
	if err != nil {
		return err
	}
	portRules.Lock()
	defer portRules.Unlock()
	if portRules.key != "" {
		unix.Close(portRules.fd)
	}
	portRules.key = key
	portRules.fd = fd
	return ll.LandlockRestrictSelf(fd, 0)
}

// mayDial reports whether a server may dial a port on which no other program listens.
func (r *Rules) mayDial(port uint16) bool {
	return r.OwnPorts || oracle.IsRunPort(port) || oracle.IsDeadPort(port) || slices.Contains(r.vacant, port)
}
