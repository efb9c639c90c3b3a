package server

import (
	"net"
	"time"
)

// keepAlive enables TCP keepalive, so that a dead peer is detected within about twice the given seconds. Zero disables it. A loopback peer
// cannot vanish silently, so the four system calls are saved there. Mirrors anet.c:anetKeepAlive.
func keepAlive(nc *net.TCPConn, seconds int64) {
	if seconds <= 0 || nc.RemoteAddr().(*net.TCPAddr).IP.IsLoopback() {
		return
	}
	// If this fails, the connection is broken and the next read reports it.
	_ = nc.SetKeepAliveConfig(net.KeepAliveConfig{
		Enable: true, Idle: time.Duration(seconds) * time.Second, Interval: time.Duration(max(seconds/3, 1)) * time.Second, Count: 3,
	})
}
