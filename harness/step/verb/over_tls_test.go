package verb

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

func TestOverTLS(t *testing.T) {
	const plain = `puppet p
----
ok

node a cluster-announce-port=7 cluster-announce-bus-port=8
$p.id $p.addr@$p.cport,,tls-port=0 master - 0 0 1 connected
$p.id ::1:4001@14001,q.example,tls-port=0,nodename=q master - 0 0 1 connected
$p.id $p.addr@$p.cport master - 0 0 1 connected
----
ok

a SET port 1
----
+OK

a CONFIG GET port
----
*2
  "port"
  "$a.port"
`
	want := strings.NewReplacer(
		"announce-port", "announce-tls-port", "GET port", "GET tls-port", `"port"`, `"tls-port"`,
		"$p.addr@$p.cport,,tls-port=0", "127.0.0.1:0@$p.cport,,tls-port=$p.port",
		":4001@14001,q.example,tls-port=0", ":0@14001,q.example,tls-port=4001",
	).Replace(plain)
	for _, text := range []string{plain, want} { // a finding that was made over TLS is converted again when it is replayed
		c, err := scenario.Parse("t.case", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		converted := OverTLS(c)
		if got := string(scenario.Format(converted)); !strings.HasSuffix(got, want) || !NeedsTLS(converted) {
			t.Errorf("got\n%s\nwant needs: tls, and\n%s", got, want)
		}
		if !slices.Equal(scenario.Format(c), []byte(text)) {
			t.Errorf("the original has changed to\n%s", scenario.Format(c))
		}
	}
}
