package command

import (
	"fmt"
	"strings"
	"testing"
)

// Scripts can invent any number of error codes. INFO lists at most 128, and then none until CONFIG RESETSTAT.
func TestErrorCodesHaveAnEnd(t *testing.T) {
	r := newRig(t)
	fail := func(from, to int) {
		for i := from; i <= to; i++ {
			r.run(fmt.Sprintf("a EVAL return{err=ARGV[1]..string.char(32)..ARGV[1]} 0 E%d => -E%[1]d E%[1]d", i))
		}
	}
	codes := func() int {
		r.clients["a"].Out = nil
		r.e.Execute(r.clients["a"], [][]byte{[]byte("INFO"), []byte("errorstats")})
		info := string(r.clients["a"].Out)
		r.clients["a"].Out = nil
		if n := strings.Count(info, "errorstat_E"); !strings.Contains(info, "errorstat_ERRORSTATS_DISABLED:count=1\r\n") {
			return n
		}
		return -strings.Count(info, "errorstat_")
	}
	fail(1, 128)
	if n := codes(); n != 128 {
		t.Errorf("%d codes, want 128", n)
	}
	fail(129, 140)
	if n := codes(); n != -1 {
		t.Errorf("%d, want only the word that there are no more", n)
	}
	r.run("a CONFIG RESETSTAT => +OK")
	fail(1, 2)
	if n := codes(); n != 2 {
		t.Errorf("%d codes after CONFIG RESETSTAT, want 2", n)
	}
}
