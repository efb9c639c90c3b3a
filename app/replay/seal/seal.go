// Package seal proves that this user has given a command to slotdiff. A run stores a seal next to each recorded command line, and a replay starts only
// the programs that the seal covers. Which flags name a program is left to the caller.
//
//	text := seal.Of(seal.Program{Kind: "server", Text: "cmd:my-server"}) // stored with the run
//	if seal.Covers(text, recorded) {                                     // in a later process
//		start(recorded)
//	}
//
// A seal has an HMAC of each program under a key that never leaves the user's state directory. So nobody else can make one, and an edited command
// does not match. It stays valid when its run is moved or merged.
package seal

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Program is a command, as a flag gives it.
type Program struct {
	// Kind says how Text is run, such as "server" or "hook". The same text may do something else as another kind.
	Kind string
	Text string
}

// Of returns the seal of some programs. It is empty if there are none, or if the user has no key and cannot be given one; a replay then asks for the
// flags.
func Of(programs ...Program) string {
	if len(programs) == 0 {
		return ""
	}
	key, err := readKey()
	if errors.Is(err, fs.ErrNotExist) {
		key, err = makeKey()
	}
	if err != nil {
		return ""
	}
	var tags []string
	for _, p := range programs {
		tags = append(tags, p.tag(key))
	}
	return strings.Join(tags, " ")
}

// Covers reports whether this user has made the seal, and for this very program.
func Covers(seal string, p Program) bool {
	key, err := readKey()
	return err == nil && slices.Contains(strings.Fields(seal), p.tag(key))
}

// relativePath matches a word such as ./server, build/server or hook.py.
var relativePath = lazyre.New(`(^|[\s:=;&|("'])[\w.][\w.+-]*(/|\.[a-z])`)

// tagSize is how many bytes of an HMAC are kept.
const tagSize = 16

// tag is the program's part of a seal. A relative path names another file in another directory, such as a download, so the tag of a program with one
// holds only in the current directory.
func (p Program) tag(key []byte) string {
	var dir string
	if relativePath.MatchString(p.Text) {
		dir, _ = os.Getwd() // without a current directory, the program does not start
		dir, _ = filepath.EvalSymlinks(dir)
	}
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%q %q %q", p.Kind, p.Text, dir)
	return hex.EncodeToString(mac.Sum(nil)[:tagSize])
}

func keyFile() (string, error) {
	dir, err := fileutil.StateDir()
	return filepath.Join(dir, "key"), err
}

func readKey() ([]byte, error) {
	file, err := keyFile()
	if err != nil {
		return nil, err
	}
	key, err := os.ReadFile(file)
	if err == nil && len(key) < tagSize { // anybody could guess it
		return nil, fmt.Errorf("%s is too short for a key", file)
	}
	return key, err
}

// makeKey gives the user a key. If several runs do so at once, all get the key of the first.
func makeKey() ([]byte, error) {
	file, err := keyFile()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(filepath.Dir(file), ".key-") // only its owner can read it
	if err != nil {
		return nil, err
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(rand.Text())
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if err := os.Link(f.Name(), file); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return readKey()
}
