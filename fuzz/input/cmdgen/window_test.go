package cmdgen

import "testing"

func TestWindowStaysOnLoopback(t *testing.T) {
	w := &Window{}
	w.Add(NoCommand, Texts("Migrate", "10.0.0.1", "7000", "k", "0", "1")...)
	if w.Len() != 0 || w.nonLoopback != 1 {
		t.Errorf("a window takes a command that dials beyond loopback")
	}
}
