package topology

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestLookWaitsForALoadingReplica(t *testing.T) {
	id := strings.Repeat("a", 40)
	line := id + " 127.0.0.1:1@2 myself,master - 0 0 0 connected\n"
	ours, theirs := net.Pipe()
	defer ours.Close()
	go func() {
		r := resp.NewReader(theirs, resp.Limits{})
		for _, reply := range []string{"-LOADING the dataset is being loaded", fmt.Sprintf("$%d\r\n%s", len(line), line)} {
			if _, err := r.Read(); err == nil {
				fmt.Fprint(theirs, reply, "\r\n")
			}
		}
	}()
	m := &member{Node: &Node{ID: id}, conn: client.New(ours, time.Minute)}
	if _, self, err := m.look(t.Context()); err != nil || self.Name != id {
		t.Errorf("%+v, %v", self, err)
	}
}
