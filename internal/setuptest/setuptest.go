// Package setuptest does the set-up that many tests share: files, JSON, servers on loopback and their clean-up. Every function fails the
// test on an error. It imports no other package of the project, so that the tests of any package can use it.
package setuptest

import (
	"encoding/json"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
)

// Read returns the content of a file.
func Read(t testing.TB, file string) []byte {
	t.Helper()
	data, err := os.ReadFile(file)
	check(t, err)
	return data
}

// Write writes a file, creates its directories if necessary, and returns its name.
func Write[T string | []byte](t testing.TB, file string, data T) string {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(file), 0o755))
	check(t, os.WriteFile(file, []byte(data), 0o644))
	return file
}

// WriteProgram is [Write] for an executable file.
func WriteProgram[T string | []byte](t testing.TB, file string, data T) string {
	t.Helper()
	check(t, os.Chmod(Write(t, file, data), 0o755))
	return file
}

// Decode parses JSON into v.
func Decode(t testing.TB, data []byte, v any) {
	t.Helper()
	check(t, json.Unmarshal(data, v))
}

// CloseAtEnd closes c when the test ends, and returns it.
func CloseAtEnd[C io.Closer](t testing.TB, c C) C {
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// Serve listens on loopback until the test ends. It calls handle for each connection concurrently, and then closes the connection.
func Serve(t testing.TB, handle func(net.Conn)) netip.AddrPort {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	check(t, err)
	CloseAtEnd(t, l)
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				handle(c)
			}()
		}
	}()
	return netip.MustParseAddrPort(l.Addr().String())
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
