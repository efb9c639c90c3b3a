//go:build slow

package conformance_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// BenchmarkRun runs 3 cases and 30 on the bundled node, in a child process of [TestRules]. It also reports the processor time of that process
// and its servers.
func BenchmarkRun(b *testing.B) {
	dir := b.TempDir()
	setuptest.Build(b, dir, "../../cmd/slotnode")
	self, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	for _, n := range []int{3, 30} {
		var names []string
		for i := range n {
			name := fmt.Sprint(i, ".case")
			setuptest.Write(b, filepath.Join(dir, name), strings.Replace(wrong, "+GNOP", "+PONG", 1))
			names = append(names, `"`+name+`"`)
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			seconds := 0.0
			for b.Loop() {
				cmd := exec.CommandContext(b.Context(), self, "-test.run=^TestRules$")
				cmd.Dir = dir
				cmd.Env = append(os.Environ(), optionsVar+`={"Target": "cmd:./slotnode", "Cases": [`+strings.Join(names, ",")+"]}")
				if out, err := cmd.CombinedOutput(); err != nil {
					b.Fatalf("%v\n%s", err, out)
				}
				seconds += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
			}
			b.ReportMetric(seconds/float64(b.N), "cpu-s/op")
		})
	}
}
