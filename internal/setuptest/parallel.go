package setuptest

import (
	"flag"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// MostlyWaiting runs the tests of a package that mostly wait for servers, at least eight at once.
func MostlyWaiting(m *testing.M) { AtOnce(m, 8) }

// AtOnce runs the tests of a package, at least n at once even on two cores. A -parallel on the command line still wins, because it is
// parsed later.
func AtOnce(m *testing.M, n int) {
	if err := flag.Set("test.parallel", strconv.Itoa(max(n, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	m.Run()
}

// ownProcess is the environment variable that names the test for which a process was started.
const ownProcess = "SLOTDIFF_TEST_OWN_PROCESS"

// InOwnProcess lets a test that changes the state of its process run in parallel with others. It runs the test again in a child process,
// which has the attributes attr, reports the result, and returns false. In the child it returns true.
func InOwnProcess(t *testing.T, attr *syscall.SysProcAttr) bool {
	t.Helper()
	if os.Getenv(ownProcess) == t.Name() {
		return true
	}
	t.Parallel()
	cmd := exec.Command(os.Args[0], "-test.v", "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	cmd.Env = append(os.Environ(), ownProcess+"="+t.Name())
	cmd.SysProcAttr = attr
	out, err := cmd.CombinedOutput()
	switch {
	case attr != nil && os.IsPermission(err), err == nil && strings.Contains(string(out), "--- SKIP: "+t.Name()):
		t.Skipf("%v\n%s", err, out)
	case err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()):
		t.Errorf("%v\n%s", err, out)
	}
	return false
}
