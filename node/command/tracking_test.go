package command

import (
	"strings"
	"testing"
)

// A RESP2 client's invalidations go to its redirect connection. The replies are those of Redis 8.6.3.
func TestTrackingRedirected(t *testing.T) {
	newRig(t).run(`
		other CLIENT ID => :4
		reader CLIENT TRACKING ON REDIRECT 4 => +OK
		reader CLIENT GETREDIR => :4
		reader GET b => $-1
		writer SET b 1 => +OK
		other <=
		other SUBSCRIBE __redis__:invalidate => *3|$9|subscribe|$20|__redis__:invalidate|:1
		reader GET b => $1|1
		writer SET b 1 => +OK
		other <= *3|$7|message|$20|__redis__:invalidate|*1|$1|b
		writer FLUSHALL => +OK
		other <= *3|$7|message|$20|__redis__:invalidate|$-1
		reader GET b => $-1
		reader SET b 1 => +OK
		other <= *3|$7|message|$20|__redis__:invalidate|*1|$1|b
		other QUIT => +OK
	`)
}

// A RESP3 client is notified when its redirect connection is gone.
func TestTrackingRedirectionBreaks(t *testing.T) {
	r := newRig(t)
	r.run(`
		other CLIENT ID => :4
		reader CLIENT TRACKING ON REDIRECT 4 => +OK
		reader GET b => $-1
	`)
	r.e.Disconnect(r.client("other"))
	r.run(`
		writer SET b 1 => +OK
		reader <=
		reader CLIENT TRACKINGINFO => *6|$5|flags|*2|$2|on|$15|broken_redirect|$8|redirect|:4|$8|prefixes|*0
	`)
	r.client("reader").Proto = 3
	r.run(`
		reader GET b => $1|1
		writer SET b 1 => +OK
		reader <= >2|$21|tracking-redir-broken|:4
	`)
}

// Above tracking-table-max-keys, clients get invalidations for unchanged keys.
func TestTrackingLimit(t *testing.T) {
	r := newRig(t, "tracking-table-max-keys 2")
	r.client("a").Proto = 3
	r.run(`
		a CLIENT TRACKING ON => +OK
		a MGET b {b}1 {b}2 {b}3 => *4|_|_|_|_
	`)
	r.e.BeforeSleep()
	if got := r.take("a"); strings.Count(got, "invalidate") != 2 || len(r.e.tracking.Keys) != 2 || r.e.tracking.Items != 2 {
		t.Errorf("%d keys are left, and the client received %q", len(r.e.tracking.Keys), got)
	}
}
