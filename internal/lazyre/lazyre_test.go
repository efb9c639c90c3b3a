package lazyre

import "testing"

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestMalformedPattern(t *testing.T) {
	if !panics(func() { New("(") }) {
		t.Error("in a test, New accepts it")
	}
	inTest = false
	defer func() { inTest = true }()
	var re *Regexp
	if panics(func() { re = New("(") }) {
		t.Fatal("outside a test, New compiles it")
	}
	if !panics(func() { re.MatchString("") }) {
		t.Error("its first use does not panic")
	}
}
