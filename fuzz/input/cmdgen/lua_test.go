package cmdgen

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	programs  = flag.Uint64("programs", 3000, "how many programs to compare")
	firstSeed = flag.Uint64("first-seed", 0, "the seed of the first program")
)

func programOf(seed uint64) []byte { return luaProgram(rand.New(rand.NewPCG(seed, 0))) }

func TestSameSeedSameProgram(t *testing.T) {
	if !bytes.Equal(programOf(1), programOf(1)) || bytes.Equal(programOf(1), programOf(2)) {
		t.Error("a program must depend on its seed, and on nothing else")
	}
}

// A finding is replayed as a case, and the runner refuses scripts that might make a server dial.
func TestLoopbackGuardAcceptsPrograms(t *testing.T) {
	for seed := range uint64(300) {
		if err := (loopback.Guard{}).Command("EVAL", string(programOf(seed)), "0"); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestBundledNodeAgrees sends the same programs to Redis and to the bundled node, and compares the bytes of the replies.
func TestBundledNodeAgrees(t *testing.T) {
	longtest.Slow(t)
	const batch, mostReported = 200, 10
	var conns [2]*client.Conn
	for i, d := range []oracle.Driver{oracletest.Redis(t), oracletest.Bundled(t)} {
		c, err := client.Dial(t.Context(), oracletest.Start(t, d, oracle.NodeSpec{Name: "lua"}).Addr(), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		conns[i] = c
	}
	var compared, failed, invalid, different uint64
	for ; compared < *programs && different < mostReported; compared += batch {
		first := *firstSeed + compared
		request := resp.AppendCommandStrings(nil, "HELLO", []string{"2", "3"}[first/batch%2])
		for i := range uint64(batch) {
			request = resp.AppendCommand(request, []byte("EVAL"), programOf(first+i), []byte("0"))
		}
		replies := exchange(t, conns, request, 1+batch)
		for i, want := range replies[0][1:] {
			if got := replies[1][1+i]; got != want {
				different++
				at := max(commonPrefix(got, want)-100, 0)
				t.Errorf("seed %d:\n%s\nfrom byte %d\n got %.300q\nwant %.300q", first+uint64(i), programOf(first+uint64(i)), at, got[at:], want[at:])
			}
			if strings.HasPrefix(want, "-ERR Error compiling") {
				invalid++
			} else if want[0] == '-' {
				failed++
			}
		}
	}
	t.Logf("%d programs: %d differ, %d end in an error, %d do not compile", compared, different, failed, invalid)
	if invalid > compared/50 || failed > compared/5 {
		t.Error("too many programs end before they show anything")
	}
}

// exchange sends a request to both servers and returns n replies of each.
func exchange(t *testing.T, conns [2]*client.Conn, request []byte, n int) (replies [2][]string) {
	for _, c := range conns {
		if err := c.Write(request); err != nil {
			t.Fatal(err)
		}
	}
	for i, c := range conns {
		c.Begin()
		b, ends, err := c.Frames(n, nil, nil)
		if err != nil {
			t.Fatalf("%s: %v", []string{"Redis", "the bundled node"}[i], err)
		}
		from := 0
		for _, end := range ends {
			replies[i], from = append(replies[i], string(b[from:end])), end
		}
	}
	return replies
}

func commonPrefix(a, b string) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
