package replay

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
)

// scheduleFile is the reduced schedule in the folder of a finding of fuzz cluster.
const scheduleFile = "repro.schedule"

// Schedule returns the schedule of a finding of fuzz cluster and the flags of its command. ok is false for any other record.
func (r Record) Schedule(defined *pflag.FlagSet) (file string, flags []Flag, ok bool) {
	words, err := shellquote.Split(r.Command)
	at := slices.Index(words, "--replay")
	if err != nil || at < 2 || at+1 == len(words) || words[at-2] != "fuzz" || words[at-1] != "cluster" || r.File == "" {
		return "", nil, false
	}
	flags, err = parseFlags(defined, words[at+2:])
	return filepath.Join(filepath.Dir(r.File), scheduleFile), flags, err == nil
}

// Trace returns the trace of a finding of fuzz swarm that has no case, and the flags of its command. file is empty for any other record.
func (r Record) Trace(defined *pflag.FlagSet) (file string, flags []Flag) {
	file = filepath.Join(filepath.Dir(r.File), bugs.Trace.File())
	flags, _, err := r.Flags(defined)
	if replaysCase := exists(r.File) && !strings.Contains(r.Command, bugs.Trace.File()); r.File == "" || replaysCase {
		return "", nil
	} else if err != nil || !exists(file) {
		return "", nil
	}
	return file, flags
}
