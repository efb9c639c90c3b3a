package container

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// otherNetwork reports whether the engine behind a Unix socket is known to run in another network namespace than this process.
func otherNetwork(ctx context.Context, host string) bool {
	path, ok := strings.CutPrefix(host, "unix://")
	if !ok {
		return false
	}
	c, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if err != nil {
		return false
	}
	defer c.Close()
	raw, err := c.(*net.UnixConn).SyscallConn()
	if err != nil {
		return false
	}
	var peer *unix.Ucred
	if raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) }) != nil || err != nil {
		return false
	}
	// Every namespace has its own net/dev, which any user may stat, unlike ns/net. The engine's pid is zero if it is in another pid
	// namespace.
	ours, err := os.Stat("/proc/self/net/dev")
	theirs, theirErr := os.Stat(fmt.Sprintf("/proc/%d/net/dev", peer.Pid))
	return err == nil && theirErr == nil && !os.SameFile(ours, theirs)
}
