package config

import "github.com/slotdiff/slotdiff/node/command/table"

// Renamed holds the effect of the rename-command directives.
type Renamed struct {
	To   map[string]string // maps a new name, in lower case, to the original
	Gone map[string]bool   // names that were renamed or disabled
}

// Renames returns the renamed commands, or nil if there are none.
func (c *Config) Renames() *Renamed { return c.renamed }

// rename applies a rename-command line. Mirrors that part of config.c:loadServerConfigFromString.
func (c *Config) rename(from, to string) (wrong string) {
	from, to = lower(from), lower(to)
	r := c.renamed
	if r == nil {
		r = &Renamed{To: map[string]string{}, Gone: map[string]bool{}}
	}
	is := r.To[from]
	if is == "" && !r.Gone[from] {
		if cmd := table.LookupName(from); cmd != nil && cmd.Parent == nil {
			is = from
		}
	}
	if is == "" {
		return "No such command in rename-command"
	}
	delete(r.To, from)
	r.Gone[from] = true
	if to != "" {
		if r.To[to] != "" || !r.Gone[to] && table.LookupName(to) != nil {
			return "Target command name already exists"
		}
		r.To[to] = is
	}
	c.renamed = r
	return ""
}
