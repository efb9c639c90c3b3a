package importer

import (
	"strings"
	"testing"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
)

func TestValkeyCapture(t *testing.T) {
	for _, c := range []struct {
		opt  Options
		want []string
	}{
		{Options{Node: "127.0.0.1:7002"}, []string{"p send PING\n", "p send PUBLISH header=light channel=news message=hello", "light_publish"}},
		{Options{NoBus: true}, []string{"b CLUSTER MIGRATESLOTS SLOTSRANGE 5000 5460 NODE $a.id"}},
	} {
		res, err := Import(section(fixture.ValkeyCluster()), c.opt)
		if err != nil {
			t.Fatal(err)
		}
		text := string(res.Text)
		for _, want := range append(c.want, "reference: valkey\n") {
			if !strings.Contains(text, want) {
				t.Errorf("%+v: %q is missing in\n%s", c.opt, want, text)
			}
		}
		if strings.Contains(text, "flags=- ") {
			t.Errorf("%+v: a light packet was read as a full one:\n%s", c.opt, text)
		}
	}
}

// The importer follows the slots of each migration, so later replies do not contradict the cluster.
func TestMigrateSlotsMovesSlots(t *testing.T) {
	id := strings.Repeat("b", idLength)
	got := imported(t, []byte("127.0.0.1:7002> CLUSTER MYID\n\""+id+"\"\n"+
		"127.0.0.1:7001> SET bar 1\nOK\n"+
		"127.0.0.1:7001> CLUSTER MIGRATESLOTS SLOTSRANGE 0 1 NODE "+id+" SLOTSRANGE 10 20 5061 5061 NODE "+id+"\nOK\n"+
		"127.0.0.1:7002> GET bar\n\"1\"\n"))
	_, after, found := strings.Cut(got, "MIGRATESLOTS")
	if !found || !strings.Contains(after, "snapshot members") || strings.Contains(got, "contradicts") {
		t.Errorf("the case does not wait for the migration:\n%s", got)
	}
}
