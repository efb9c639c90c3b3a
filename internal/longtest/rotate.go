package longtest

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// These variables of the environment select among the rotating tests. .ci/sixth gives them their values in CI.
const (
	// sixthVariable is a number from 1 to 6, "none" or "all". Empty means all.
	sixthVariable = "SLOTDIFF_TEST_SIXTH"
	// changedVariable has absolute paths, one on each line. The tests of these files run in every sixth.
	changedVariable = "SLOTDIFF_TEST_CHANGED"
)

// sixths is the number of commits after which each rotating test has run.
const sixths = 6

// admitted has the names of the rotating tests that this process has let run.
var admitted sync.Map

// Rotate marks a slow test that CI runs for one commit in six, and for a commit that changes the caller's file. The test's name decides
// which sixth has it. If each row of a table calls Rotate, every commit gets a sixth of the rows.
//
// Without SLOTDIFF_TEST_SIXTH, Rotate is the same as [Slow].
func Rotate(t testing.TB) {
	t.Helper()
	_, caller, _, _ := runtime.Caller(1)
	RotateWith(t, filepath.Base(caller)) // a test runs in the directory of its source, whose path -trimpath removes
}

// RotateWith is [Rotate] for a test that is written in other files than its caller, such as a script or a page of the manual.
func RotateWith(t testing.TB, files ...string) {
	t.Helper()
	Slow(t)
	chosen, err := parseSelection(os.Getenv(sixthVariable), os.Getenv(changedVariable))
	if err != nil {
		t.Fatal(err)
	}
	if !chosen.has(t.Name(), files) && !hasAdmittedParent(t.Name()) {
		t.Skipf("a rotating test: run it with %s=%d, or without that variable", sixthVariable, sixthOf(t.Name()))
	}
	admitted.Store(t.Name(), true)
}

// hasAdmittedParent reports whether a subtest is part of a rotating test. If it waited for a sixth of its own, it might never run.
func hasAdmittedParent(name string) bool {
	for {
		parent, _, found := strings.CutLast(name, "/")
		if !found {
			return false
		}
		if _, ok := admitted.Load(parent); ok {
			return true
		}
		name = parent
	}
}

// selection says which rotating tests run. The zero value has none.
type selection struct {
	all     bool
	sixth   int
	changed []string
}

func parseSelection(sixth, changed string) (selection, error) {
	s := selection{changed: strings.Split(changed, "\n")}
	switch sixth {
	case "", "all":
		s.all = true
	case "none":
	default:
		n, err := strconv.Atoi(sixth)
		if err != nil || n < 1 || n > sixths {
			return selection{}, fmt.Errorf("%s=%s: want a number from 1 to %d, all or none", sixthVariable, sixth, sixths)
		}
		s.sixth = n
	}
	return s, nil
}

func (s selection) has(test string, files []string) bool {
	if s.all || s.sixth == sixthOf(test) {
		return true
	}
	return slices.ContainsFunc(files, s.hasChanged)
}

func (s selection) hasChanged(file string) bool {
	return slices.ContainsFunc(s.changed, func(changed string) bool { return sameFile(changed, file) })
}

// sixthOf returns a number from 1 to 6. It depends on the name alone, so a new test moves no other.
func sixthOf(test string) int {
	sum := sha256.Sum256([]byte(test))
	return int(binary.BigEndian.Uint32(sum[:])%sixths) + 1
}

func sameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}
