//go:build slow && !portable

package confine

import (
	"runtime"
	"testing"
)

// BenchmarkRestrict times what confinement adds to the start of one server.
func BenchmarkRestrict(b *testing.B) {
	for name, rules := range map[string]*Rules{"files": {AnyPort: true}, "ports": {}, "own-ports": {OwnPorts: true}} {
		b.Run(name, func(b *testing.B) {
			own := []string{b.TempDir()}
			for b.Loop() {
				result := make(chan error)
				go func() {
					runtime.LockOSThread()
					done, err := rules.Restrict(own)
					done()
					result <- err
				}()
				if err := <-result; err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
