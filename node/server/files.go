package server

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/config"
)

func itoa(n int) string { return strconv.Itoa(n) }

// address is one argument of the bind directive.
type address struct {
	name          string // as written, without a leading "-"
	network, host string
	optional      bool // written with "-": an unavailable address is skipped
}

// bindAddresses parses the bind directive. "*" is every IPv4 address and "::*" every IPv6 address. An empty directive yields none.
func bindAddresses(bind string) []address {
	var out []address
	for w := range strings.FieldsSeq(bind) {
		a := address{network: "tcp4", host: w}
		a.host, a.optional = strings.CutPrefix(w, "-")
		a.name = a.host
		switch {
		case a.host == "*":
			a.host = "0.0.0.0"
		case a.host == "::*":
			a.host, a.network = "::", "tcp6"
		case strings.Contains(a.host, ":"):
			a.network = "tcp6"
		}
		out = append(out, a)
	}
	return out
}

// rewrite implements CONFIG REWRITE. Directives already in the file get their current values, and other non-default ones are appended.
func rewrite(file string, cfg *config.Config) error {
	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	text := cfg.Rewrite(string(old))
	if bytes.Equal(old, []byte(text)) {
		return nil
	}
	return replaceFile(file, text)
}

// replaceFile replaces the contents of a file atomically.
func replaceFile(file, text string) error {
	tmp, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".tmp-*")
	if err != nil {
		return err
	}
	_, err = tmp.WriteString(text)
	if err == nil {
		err = tmp.Sync()
	}
	if err = cmp.Or(err, tmp.Close()); err == nil {
		err = os.Rename(tmp.Name(), file)
	}
	if err != nil {
		os.Remove(tmp.Name())
		return fmt.Errorf("%s", reason(err))
	}
	return nil
}

// aclFile returns the path named by the aclfile directive.
func (h *host) aclFile() string {
	return (*server)(h).inDir(h.cfg.Text("aclfile"))
}

// ReadUsers implements command.UserFile.
func (h *host) ReadUsers() (string, error) {
	text, err := os.ReadFile(h.aclFile())
	if err != nil {
		return "", fmt.Errorf("Error loading ACLs, opening file '%s': %s", h.cfg.Text("aclfile"), capitalize(reason(err)))
	}
	return string(text), nil
}

// WriteUsers implements command.UserFile.
func (h *host) WriteUsers(text string) error { return replaceFile(h.aclFile(), text) }
