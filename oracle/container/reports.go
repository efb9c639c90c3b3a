package container

import (
	"context"
	"strings"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/internal/base/crash"
)

// NextReport implements crash.Watched.
func (n *node) NextReport() *crash.Report {
	n.mu.Lock()
	reports := n.reports
	n.mu.Unlock()
	return reports.Next()
}

// tail returns a function that returns the container's standard output and error since the given time, and on each later call only what is
// new. Sanitizers and runtimes report there even if the server has a log file.
func (b *box) tail(since time.Time) func() string {
	if b.guest {
		return b.guestOutput()
	}
	return func() string {
		ctx, cancel := context.WithTimeout(context.Background(), answerTime)
		defer cancel()
		opt := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Since: since.Format(time.RFC3339Nano)}
		res, err := b.d.eng.api.ContainerLogs(ctx, b.c.GetContainerID(), opt)
		if err != nil {
			return "" // the next call retries
		}
		defer res.Close()
		var stamped logWriter
		_, _ = stdcopy.StdCopy(&stamped, &stamped, res) // the next call gets the rest
		var out strings.Builder
		for line := range strings.Lines(stamped.String()) {
			stamp, text, _ := strings.Cut(line, " ")
			if at, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
				out.WriteString(text)
				if !at.Before(since) {
					since = at.Add(time.Nanosecond)
				}
			}
		}
		return out.String()
	}
}
