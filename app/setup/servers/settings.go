package servers

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"strings"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// Settings returns a digest of the flags that say what a job tests: both servers with their command lines, the transport, the topology hook and the
// features that are left out. In a merge, a job replaces an earlier one only if both have the same settings.
//
// The flags with which a user mends a failed job, such as --slowdown and --baseline, are no part of it. Nor is the working directory, which may differ
// between the machines of a pipeline.
func (f Flags) Settings(ctx context.Context, rules gate.Options) string {
	words := append([]string{f.Oracle, f.Target, rules.TopologyHook, rules.Without.String()}, transport.Flags(ctx)...)
	text := strings.Join(words, "\x00")
	if dir, err := os.Getwd(); err == nil && dir != "/" {
		text = strings.ReplaceAll(text, dir+"/", "./")
	}
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:8])
}
