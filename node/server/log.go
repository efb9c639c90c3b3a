package server

import (
	"fmt"
	"io"
	"log/syslog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// logger writes lines in the format of redis-server:
// "pid:M 02 Jan 2006 15:04:05.000 * text".
type logger struct {
	mu       sync.Mutex
	w        io.Writer
	close    func() error
	minLevel cluster.Level
	role     byte // 'M' master, 'S' replica

	syslog *syslog.Writer // nil unless syslog is enabled
}

// newLogger returns a logger that writes to file, or to w if file is empty.
func newLogger(file string, w io.Writer, least cluster.Level) (*logger, error) {
	l := &logger{w: w, minLevel: least, role: 'M', close: func() error { return nil }}
	if file != "" {
		f, err := openLogFile(file)
		if err != nil {
			return nil, err
		}
		l.w, l.close = f, func() error { return f.File.Close() }
	}
	return l, nil
}

// Log writes one line. It escapes line breaks, which could otherwise forge log lines.
func (l *logger) Log(level cluster.Level, text string) {
	if strings.ContainsAny(text, "\r\n") {
		text = strings.NewReplacer("\r", `\r`, "\n", `\n`).Replace(text)
	}
	l.write(level, text)
}

// write is Log without the escaping, for trusted text.
func (l *logger) write(level cluster.Level, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if level < l.minLevel {
		return
	}
	if l.syslog != nil {
		writeSyslog(l.syslog, level, text)
	}
	fmt.Fprintf(l.w, "%d:%c %s %c %s\n", pid, l.role, time.Now().Format("02 Jan 2006 15:04:05.000"), ".-*#"[level], text)
}

// pid caches the process id, which every log line has and which costs a system call.
var pid = os.Getpid()

func (l *logger) notice(format string, args ...any) {
	l.Log(cluster.LevelNotice, fmt.Sprintf(format, args...))
}

func (l *logger) warning(format string, args ...any) {
	l.Log(cluster.LevelWarning, fmt.Sprintf(format, args...))
}

// dirRenamed updates the log file's path after the node's directory has been renamed.
func (l *logger) dirRenamed(from, to string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if f, is := l.w.(*logFile); is {
		f.path = rebase(f.path, from, to)
	}
}

func (l *logger) setReplica(replica bool) {
	l.mu.Lock()
	l.role = 'M'
	if replica {
		l.role = 'S'
	}
	l.mu.Unlock()
}

func (l *logger) setLevel(least cluster.Level) {
	l.mu.Lock()
	l.minLevel = least
	l.mu.Unlock()
}
