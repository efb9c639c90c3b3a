//go:build !linux

package server

import (
	"errors"
	"net"
	"time"
)

// sockets is a stub: the event loop polls sockets only on Linux.
type sockets struct{}

type socket struct {
	stream
	c  *conn
	fd int
}

func newSockets() (*sockets, error) { return nil, nil }

func (*sockets) close() {}

func (*sockets) wake() {}

func (*sockets) wait(time.Duration, func() bool) (int, error) { return 0, errors.ErrUnsupported }

func (*sockets) serve(*server, int) {}

func (*sockets) attend(*server) {}

func (*sockets) adopt(net.Conn) (*socket, error) { return nil, errors.ErrUnsupported }
