package container

import (
	"context"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// NextReport implements crash.Watched.
func (n *node) NextReport() *crash.Report {
	n.mu.Lock()
	reports := n.reports
	n.mu.Unlock()
	r := reports.Next()
	if r != nil && n.box.finishCrash(r) {
		return nil
	}
	return r
}

// crashOfInit matches the signal in the crash report of a Redis that is the first process of its container.
var crashOfInit = lazyre.New(`(?m)^1:[MS] .* crashed by signal: (\d+)`)

// finishCrash ends a server that has outlived its own crash, and reports whether it did. Redis ends a report by sending itself the signal,
// and the kernel drops that for the first process. After a call of a wild pointer, it then goes on serving.
func (b *box) finishCrash(r *crash.Report) bool {
	m := crashOfInit.FindStringSubmatch(r.Excerpt())
	if m == nil {
		return false
	}
	signal, _ := strconv.Atoi(m[1]) // it has only digits
	b.mu.Lock()
	b.crashedBy = syscall.Signal(signal)
	b.mu.Unlock()
	ctx, cancel := clock.WithTimeout(context.Background(), b.d.opt.StartTimeout)
	defer cancel()
	return b.kill(ctx) == nil
}

// written is [box.tail] with what the log file gains from now on. Redis reports the crash of a child process only there.
func (b *box) written(since time.Time) func() string {
	output, file := b.tail(since), filepath.Join(b.dir, logName)
	if b.d.custom() {
		return output
	}
	var offset int64
	if info, err := os.Stat(file); err == nil {
		offset = info.Size()
	}
	return func() string {
		f, err := os.Open(file)
		if err != nil {
			return output()
		}
		defer f.Close()
		added, _ := io.ReadAll(io.NewSectionReader(f, offset, math.MaxInt64-offset)) // the next call gets the rest
		offset += int64(len(added))
		return string(added) + output()
	}
}

// tail returns a function that returns the container's standard output and error since the given time, and on each later call only what is
// new. Sanitizers and runtimes report there even if the server has a log file.
func (b *box) tail(since time.Time) func() string {
	if b.guest {
		return b.guestOutput()
	}
	return func() string {
		ctx, cancel := clock.WithTimeout(context.Background(), answerTime)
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
