package swarm

import (
	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
)

// Server is a build with what it says about itself. The caller fills it in, and [New] completes it.
type Server = drive.Server

// Directive is a setting of a [Server].
type Directive = drive.Directive

// ReadTrace reads the file of a trace.
func ReadTrace(file string) (*trace.Trace, error) { return trace.Read(file) }
