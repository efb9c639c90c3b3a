package server

import (
	"fmt"
	"os"
)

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
