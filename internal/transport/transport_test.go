//go:build slow

package transport_test

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/tcpreset"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// sockets returns both ends of a TCP connection.
func sockets(t *testing.T) (dialed, accepted net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if dialed, err = net.Dial("tcp4", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if accepted, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dialed.Close(); accepted.Close() })
	return dialed, accepted
}

func mode(t *testing.T, word string) *transport.TLS {
	t.Helper()
	peer, err := transport.Parse(word)
	if err != nil {
		t.Fatal(err)
	}
	return peer
}

func readAll(c net.Conn) (string, error) {
	if err := c.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		return "", err
	}
	b, err := io.ReadAll(c)
	return string(b), err
}

func TestOnlyTrustedPeersGetThrough(t *testing.T) {
	const text = "a line of plain text\r\n"
	for _, tc := range []struct {
		client, server string
		want           string
		wantErr        error
	}{
		{"yes", "yes", text, nil},
		{"no", "no", text, nil},
		{"no", "yes", "", transport.ErrHandshake},
		{"no-cert", "yes", "", transport.ErrHandshake},
		{"wrong-cert", "yes", "", transport.ErrHandshake},
		{"yes", "wrong-cert", "", nil}, // the client hangs up
	} {
		t.Run(tc.client+" to "+tc.server, func(t *testing.T) {
			dialed, accepted := sockets(t)
			client, server := mode(t, tc.client).Client(dialed), mode(t, tc.server).Server(accepted)
			_, _ = client.Write([]byte(text)) // it fails if the server has refused already
			if tc.want != "" {
				client.Close()
			}
			got, err := readAll(server)
			if errors.Is(err, syscall.ECONNRESET) {
				err = nil
			}
			if got != tc.want || !errors.Is(err, tc.wantErr) {
				t.Errorf("the server read %q, %v; want %q, %v", got, err, tc.want, tc.wantErr)
			}
		})
	}
}

// A paused server accepts connections, and begins their handshakes only when it runs again.
func TestPausedPeerGetsWhatWasWrittenBeforeClose(t *testing.T) {
	dialed, accepted := sockets(t)
	client := transport.Trusted().Client(dialed)
	if err := client.SetDeadline(time.Now().Add(time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	for _, piece := range []string{"one ", "two"} {
		if _, err := client.Write([]byte(piece)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("read: %v, want a timeout", err)
	}
	if err := client.SetDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	client.Close()
	if got, err := readAll(transport.Trusted().Server(accepted)); got != "one two" || err != nil {
		t.Errorf("the server read %q, %v", got, err)
	}
}

func TestResetIsNoCleanEnd(t *testing.T) {
	dialed, accepted := sockets(t)
	client, server := transport.Trusted().Client(dialed), transport.Trusted().Server(accepted)
	if _, err := server.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(client, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	tcpreset.Arm(client)
	client.Close()
	if _, err := readAll(server); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the server read %v, want a reset", err)
	}
}

func TestStalledHandshakeEndsInItsFirstMessage(t *testing.T) {
	dialed, accepted := sockets(t)
	client := mode(t, "stall").Client(dialed)
	start := make([]byte, 9)
	if _, err := io.ReadFull(accepted, start); err != nil {
		t.Fatal(err)
	}
	client.Close()
	const handshakeRecord, clientHello = 22, 1
	if rest, err := readAll(accepted); start[0] != handshakeRecord || start[5] != clientHello || rest != "" || err != nil {
		t.Errorf("the client sent % x, then %q, %v", start, rest, err)
	}
}
