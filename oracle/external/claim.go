package external

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// A claim is a file in the user's state directory. It says that slotdiff has reset the server with a certain id at an address, and has not yet seen it
// empty again, so that the server's slots and peers are a case's. With it, the next run can clean up after one that was killed. A claim that cannot be
// written or read only makes that run refuse the server.

func claimFile(a netip.AddrPort) (string, error) {
	dir, err := fileutil.StateDir()
	return filepath.Join(dir, "servers", a.String()), err
}

// claim records the id that a server has now. If the server does not answer, the earlier claim stays.
func claim(ctx context.Context, a netip.AddrPort) {
	m, err := readMembership(ctx, a)
	if err != nil || m.id == "" {
		return
	}
	if file, err := claimFile(a); err == nil && os.MkdirAll(filepath.Dir(file), 0o700) == nil {
		_ = fileutil.Replace(file, []byte(m.id))
	}
}

// release ends the claim on a server that has nothing left from slotdiff.
func release(ctx context.Context, a netip.AddrPort) {
	if m, err := readMembership(ctx, a); err != nil || !m.isBare() {
		return
	}
	if file, err := claimFile(a); err == nil {
		_ = os.Remove(file) // it may never have been written
	}
}

// claimedID returns the id in the claim on an address, or "".
func claimedID(a netip.AddrPort) string {
	file, err := claimFile(a)
	if err != nil {
		return ""
	}
	id, _ := os.ReadFile(file) // most servers have no claim
	return string(id)
}

func hasClaim(a netip.AddrPort) bool { return claimedID(a) != "" }

func isClaimed(a netip.AddrPort, id string) bool { return id != "" && claimedID(a) == id }
