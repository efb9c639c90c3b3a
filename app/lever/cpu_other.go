//go:build !linux

package lever

import "time"

var begin = time.Now()

// processorTime falls back to real time.
func processorTime() int64 { return int64(time.Since(begin)) }
