// Package transport says how slotdiff's connections to servers are carried: over plain TCP, or over TLS with certificates of a throwaway
// CA. One value, [runenv.Env].TLS, is shared by the drivers, the client, puppets and relays.
//
// [Dial] opens a connection, and leaves the check of the address to its caller. TLS wraps a connection that is already open, so what the caller
// reads, writes and traces is the plain text.
package transport

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// TLS is one way of taking part in handshakes. The nil *TLS is plain TCP.
type TLS runenv.TLS

// Trusted returns the TLS of a well-behaved peer. It presents the certificate that the servers have, and demands one of the same CA.
func Trusted() *TLS { return trusted() }

var trusted = sync.OnceValue(func() *TLS { return presenting(&ours().leaf) })

// presenting returns the TLS of a peer with this certificate.
func presenting(cert *tls.Certificate) *TLS {
	base := &tls.Config{
		RootCAs: ours().pool, ServerName: serverName,
		ClientCAs: ours().pool, ClientAuth: tls.RequireAndVerifyClientCert,
		// The post-quantum key exchange only costs time here.
		CurvePreferences:       []tls.CurveID{tls.X25519, tls.CurveP256},
		SessionTicketsDisabled: true,
		// One write is one record, up to 16 KiB, so a case decides where a packet is cut.
		DynamicRecordSizingDisabled: true,
	}
	client, server := base, base.Clone()
	// With Certificates, Go would withhold one that the server's CAs have not signed.
	client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil }
	if cert.Certificate != nil {
		server.Certificates = []tls.Certificate{*cert}
	}
	return &TLS{AsClient: client, AsServer: server}
}

// Modes lists the words that [Parse] takes.
const Modes = "yes, no, no-cert, wrong-cert or stall"

// Parse returns the peer that a word describes: one that is trusted, speaks plain text, has no certificate, has one of another CA, or stalls
// in its handshake.
func Parse(mode string) (*TLS, error) {
	switch mode {
	case "yes":
		return Trusted(), nil
	case "no":
		return nil, nil
	case "no-cert":
		return presenting(new(tls.Certificate)), nil
	case "wrong-cert":
		return presenting(&theirs().leaf), nil
	case "stall":
		return &TLS{AsClient: Trusted().AsClient, AsServer: Trusted().AsServer, Stalls: true}, nil
	}
	return nil, fmt.Errorf("tls=%s: want %s", mode, Modes)
}

// Client wraps a connection that was dialed. It does not wait for the handshake, whose failure shows in the first read or write.
func (t *TLS) Client(nc net.Conn) net.Conn {
	if t == nil {
		return nc
	}
	return newConn(nc, tls.Client(t.wire(nc), t.AsClient))
}

// Server is [TLS.Client] for a connection that was accepted.
func (t *TLS) Server(nc net.Conn) net.Conn {
	if t == nil {
		return nc
	}
	return newConn(nc, tls.Server(t.wire(nc), t.AsServer))
}

func (t *TLS) wire(nc net.Conn) net.Conn {
	if t.Stalls {
		return stalled{nc}
	}
	return nc
}

// stalled sends only the first bytes of the first message of a handshake, and then waits for the connection to end.
type stalled struct{ net.Conn }

func (s stalled) Write(p []byte) (int, error) {
	const headers = 5 + 4 // of the record and of the message
	n, err := s.Conn.Write(p[:min(len(p), headers)])
	for discard := make([]byte, 512); err == nil; {
		_, err = s.Read(discard)
	}
	return n, err
}

// With returns a context in which servers are started with t and connections use it.
func With(ctx context.Context, t *TLS) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.TLS = (*runenv.TLS)(t) })
}

// In returns what [With] has set, or nil.
func In(ctx context.Context) *TLS { return (*TLS)(runenv.Of(ctx).TLS) }

// Flags returns the flags that give another command the transport of ctx.
func Flags(ctx context.Context) []string {
	if In(ctx) == nil {
		return nil
	}
	return []string{"--tls"}
}
