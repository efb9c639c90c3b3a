package transport

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"sync"
	"time"
)

// These are the names of the PEM files in a server's directory.
const (
	CertFile = "tls.crt"
	KeyFile  = "tls.key"
	CAFile   = "ca.crt"
)

// Files returns the certificate of the servers, its key and the certificate of the CA, by file name.
func Files() map[string][]byte { return ours().files }

const serverName = "localhost"

// authority is a CA and the one certificate that it has signed. The CA's key is not kept.
type authority struct {
	pool  *x509.CertPool
	leaf  tls.Certificate
	files map[string][]byte
}

// The servers trust ours and not theirs. Both last as long as the process.
var (
	ours   = sync.OnceValue(func() *authority { return newAuthority("slotdiff") })
	theirs = sync.OnceValue(func() *authority { return newAuthority("stranger") })
)

func newAuthority(name string) *authority {
	ca, caKey := issue(&x509.Certificate{
		Subject: pkix.Name{CommonName: name + " CA"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}, nil, nil)
	leaf, key := issue(&x509.Certificate{
		Subject: pkix.Name{CommonName: name}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		DNSNames:    []string{serverName}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
	}, ca, caKey)
	a := &authority{
		pool: x509.NewCertPool(),
		leaf: tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key, Leaf: leaf},
		files: map[string][]byte{
			CertFile: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: leaf.Raw}),
			KeyFile:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))}),
			CAFile:   pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw}),
		},
	}
	a.pool.AddCert(ca)
	return a
}

// issue makes a key and its certificate. Without a parent, the certificate signs itself.
func issue(cert, parent *x509.Certificate, parentKey *ecdsa.PrivateKey) (*x509.Certificate, *ecdsa.PrivateKey) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	if parent == nil {
		parent, parentKey = cert, key
	}
	// A container's clock may be behind, and a fuzzer may run for weeks.
	cert.NotBefore, cert.NotAfter = time.Now().Add(-24*time.Hour), time.Now().AddDate(1, 0, 0)
	return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, cert, parent, &key.PublicKey, parentKey)))), key
}

// must is for calls that fail only if their arguments, which are ours, are wrong.
func must[T any](v T, err error) T {
	if err != nil {
		panic("transport: " + err.Error())
	}
	return v
}
