package execute

import (
	"testing"
	"time"
)

func TestLag(t *testing.T) {
	if l := lag(0); l.step() != 0 || l.packets() != 0 {
		t.Error("no lag is late")
	}
	const most = time.Second
	inTime, late := 0, 0
	for range 1000 {
		switch d := lag(most).step(); {
		case d < 0 || d >= most:
			t.Fatalf("a step is %v late", d)
		case d == 0:
			inTime++
		default:
			late++
		}
		if d := lag(most).packets(); d < 0 || d >= most/8 {
			t.Fatalf("packets are %v late", d)
		}
	}
	if inTime == 0 || late == 0 {
		t.Errorf("of 1000 steps %d are in time and %d late", inTime, late)
	}
}
