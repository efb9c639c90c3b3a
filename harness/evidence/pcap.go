package evidence

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"

	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Capture returns the traffic of the sides as a pcapng file with one interface per side; see package capture. It returns nil if there is no
// traffic.
func Capture(sides map[verdict.Source]*verdict.Side) ([]byte, error) {
	var names []string
	for _, role := range []verdict.Source{verdict.Oracle, verdict.Target} {
		if side := sides[role]; side != nil && len(side.Frames) > 0 {
			names = append(names, string(role))
		}
	}
	if len(names) == 0 {
		return nil, nil
	}
	var buf bytes.Buffer
	w, err := capture.NewWriter(&buf, "", names...)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		for _, f := range sides[verdict.Source(name)].Frames {
			src, errSrc := netip.ParseAddrPort(f.Src)
			dst, errDst := netip.ParseAddrPort(f.Dst)
			if err := cmp.Or(errSrc, errDst); err != nil {
				return nil, fmt.Errorf("capture: %s: %w", name, err)
			}
			if err := w.Write(capture.Event{Kind: capture.Data, At: f.At, Side: name, From: src, To: dst, Bytes: f.Data}); err != nil {
				return nil, err
			}
		}
	}
	if err := w.Flush(); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}
