// Package tcpreset closes a connection with a TCP reset.
package tcpreset

import "net"

// Arm makes the next Close of c send a reset instead of a FIN. It looks through wrappers that have a NetConn method, as tls.Conn has.
func Arm(c net.Conn) {
	for {
		switch inner := c.(type) {
		case interface{ SetLinger(seconds int) error }:
			_ = inner.SetLinger(0) // it fails only if the connection is closed already
			return
		case interface{ NetConn() net.Conn }:
			c = inner.NetConn()
		default:
			return
		}
	}
}
