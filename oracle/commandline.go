package oracle

import (
	"fmt"
	"os"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// splitCommand splits a command line into words as a shell does, without expanding anything. If the only quotes and
// backslashes are in the names of existing files, they are taken literally.
func splitCommand(line string) ([]string, error) {
	fields := strings.Fields(line)
	for _, f := range fields {
		if !strings.ContainsAny(f, `'"\`) {
			continue
		}
		if _, err := os.Lstat(f); err == nil {
			continue
		}
		words, err := shellquote.Split(line)
		if err != nil {
			return nil, fmt.Errorf("bad quoting: %s", strings.ToLower(err.Error()))
		}
		return words, nil
	}
	return fields, nil
}

var plainWord = lazyre.New(`^[^\s'"\\]+$`)

// joinCommand is the inverse of splitCommand. It quotes only what that function would otherwise split or unquote.
func joinCommand(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		if quoted[i] = w; !plainWord.MatchString(w) {
			quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
