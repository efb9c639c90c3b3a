package tracker

import "testing"

func TestSteadyBugIsNotFixedInTheProgramThatHadIt(t *testing.T) {
	const open, fixed = "0 new, 0 fixed, 1 open", "0 new, 1 fixed, 0 open"
	for _, tc := range []struct{ first, second, want string }{
		{"build 1/ab", "build 1/ab", open},
		{"commit c, build 1/ab", "commit d, build 1/ab", open},
		{"commit c, build 1", "commit c, build 1", open},
		{"build 1/ab", "build 1/cd", fixed},
		{"commit c, build 1", "commit c, build 2", fixed},
		// These servers may report one id for all their builds, so a bug that needs a busy machine is missed here.
		{"commit c, build 1", "commit d, build 1", fixed},
		{"build 1", "build 1", fixed},
	} {
		dir := t.TempDir()
		campaign(t, dir, "2027-01-01, redis, "+tc.first, replayer{}, crashOn("GET"))
		if got := campaign(t, dir, "2027-01-02, redis, "+tc.second, replayer{}); got != tc.want {
			t.Errorf("%+v: %s", tc, got)
		}
	}
}

func TestBugThatPassesAndFailsOnOneProgramIsARace(t *testing.T) {
	type night struct {
		build  string
		target replayer
		want   string
	}
	busy, idle := replayer{"GET"}, replayer{}
	const open, fixed, back = "0 new, 0 fixed, 1 open", "0 new, 1 fixed, 0 open", "0 new, 1 back, 0 fixed, 0 open"
	for name, nights := range map[string][]night{
		"on the first build": {{"a", idle, open}, {"a", busy, open}, {"b", idle, open}, {"b", idle, fixed}},
		"on a later build":   {{"b", idle, fixed}, {"b", busy, back}, {"b", idle, open}, {"c", idle, open}},
		"a real regression":  {{"b", idle, fixed}, {"a", busy, back}, {"c", idle, fixed}},
		"a fix after passes": {{"a", idle, open}, {"b", idle, fixed}},
	} {
		dir := t.TempDir()
		campaign(t, dir, "2027-01-01, redis, build 1/a", busy, crashOn("GET"))
		for i, n := range nights {
			if got := campaign(t, dir, "2027-01-02, redis, build 1/"+n.build, n.target); got != n.want {
				t.Errorf("%s, night %d: got %q, want %q", name, i, got, n.want)
			}
		}
	}
}
