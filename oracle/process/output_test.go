//go:build slow

package process

import (
	"bytes"
	"fmt"
	"os"
	"testing"
)

// Everything printed before catchUp has been forwarded when it returns, once and in order, whichever goroutine read it.
func TestOutputCatchUp(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	var received bytes.Buffer
	out := newOutput(r, func(p []byte) { received.Write(p) })
	done := make(chan struct{})
	go func() {
		defer close(done)
		out.follow()
	}()
	var want bytes.Buffer
	for i := range 2000 {
		fmt.Fprintf(&want, "line %d\n", i)
		fmt.Fprintf(w, "line %d\n", i)
		out.catchUp()
		out.mu.Lock()
		got := received.Len()
		out.mu.Unlock()
		if got != want.Len() {
			t.Fatalf("after line %d: %d bytes received, %d printed", i, got, want.Len())
		}
	}
	w.Close()
	<-done
	out.catchUp() // of a closed pipe: nothing
	if !bytes.Equal(received.Bytes(), want.Bytes()) {
		t.Error("the output was not passed on as it was printed")
	}
}
