package client

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// Redacted returns the current command with user names and passwords hidden. Mirrors the calls of networking.c:redactClientCommandArgument.
func (c *Conn) Redacted() [][]byte {
	var secret []int
	from := func(i int) {
		for ; i < len(c.Argv); i++ {
			secret = append(secret, i)
		}
	}
	switch c.Cmd.Name {
	case "auth":
		from(1)
	case "acl|setuser", "acl|deluser", "acl|getuser":
		from(2)
	case "config|set":
		for i := 2; i+1 < len(c.Argv); i += 2 {
			if slices.Contains(secretSettings, table.Option(c.Argv[i])) {
				secret = append(secret, i+1)
			}
		}
	case "hello", "migrate":
		for i := 1; i < len(c.Argv); i++ {
			switch {
			case table.IsOption(c.Argv[i], "auth2"), c.Cmd.Name == "hello" && table.IsOption(c.Argv[i], "auth"):
				secret = append(secret, i+1, i+2)
				i += 2
			case table.IsOption(c.Argv[i], "auth"):
				secret = append(secret, i+1)
				i++
			}
		}
	}
	if len(secret) == 0 {
		return c.Argv
	}
	out := slices.Clone(c.Argv)
	for _, i := range secret {
		if i < len(out) {
			out[i] = []byte("(redacted)")
		}
	}
	return out
}

// secretSettings are the directives whose values are redacted.
var secretSettings = []string{"masteruser", "masterauth", "requirepass", "tls-key-file-pass", "tls-client-key-file-pass"}
