package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/command/config"
)

// include accepts a pattern that matches nothing, but a plain file name must exist.
func TestInclude(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"a.conf": "port 1", "b.conf": "\ufefftimeout 2\r\n", "c.txt": "nonsense"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := config.New()
	if err := c.Load("include "+dir+"/*.conf\ninclude "+dir+"/none/*", include); err != nil || c.Text("port") != "1" || c.Text("timeout") != "2" {
		t.Errorf("port %s, timeout %s, %v", c.Text("port"), c.Text("timeout"), err)
	}
	err := config.New().Load("port 1\ninclude "+dir+"/none", include)
	if err == nil || !strings.Contains(err.Error(), "line 2") || !strings.Contains(err.Error(), "none': no such file") {
		t.Errorf("a file that is not there: %v", err)
	}
}
