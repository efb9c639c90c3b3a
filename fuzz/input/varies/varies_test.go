package varies

import "testing"

func TestNotSent(t *testing.T) {
	for _, tc := range []struct {
		name   string
		engine Engine
		sent   bool
	}{
		{"shutdown", Streams, false},
		{"shutdown", Cases, false},
		{"restore", Streams, true},
		{"restore", Cases, false},
		{"info", CasesComplete, false},
		{"info", Cases, true},
		{"memory|malloc-stats", CasesComplete, false},
		{"memory|malloc-stats", Cases, true},
		{"get", Streams, true},
		{"acl|genpass", Cases, false},
		{"lolwut", Cases, true},
	} {
		if why := NotSent(tc.engine, tc.name); (why == "") != tc.sent {
			t.Errorf("%s by %d: %q", tc.name, tc.engine, why)
		}
	}
}
