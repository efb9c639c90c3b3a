package enginetest

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// Official returns an image like the official one of Redis, made from Debian's packages: the default of protected-mode is no, and the entry
// point runs a program before the server. It skips the test if this user cannot make a mount namespace.
func Official(t *testing.T) Image {
	t.Helper()
	if out, err := exec.Command("unshare", "-rm", "true").CombinedOutput(); err != nil {
		t.Skipf("no mount namespace: %v: %s", err, out)
	}
	dir := t.TempDir()
	argv := Unprotected(t)
	argv[slices.Index(argv, "--argv0")+1] = "/usr/local/bin/redis-server" // the server executes that again to become the next node
	setuptest.WriteProgram(t, filepath.Join(dir, "redis-server"), "#!/bin/sh\nexec "+shellquote.Join(argv...)+` "$@"`+"\n")
	setuptest.WriteProgram(t, filepath.Join(dir, "docker-entrypoint.sh"), "#!/bin/sh\nid -u\n"+`[ "$1" = redis-server ] || set -- redis-server "$@"`+"\n"+`exec "$@"`+"\n")
	return Image{Name: oracle.BaselineImage, Entrypoint: []string{"docker-entrypoint.sh"}, Cmd: []string{"redis-server"}, Programs: dir}
}

// Unprotected returns the command of a copy of Debian's Redis in which the default of protected-mode is no.
func Unprotected(t *testing.T) []string {
	t.Helper()
	srv, err := provision.Debian(t.Context(), provision.Baseline, func(line string) { t.Log(line) })
	if err != nil {
		oracletest.Unavailable(t, err)
	}
	argv := slices.Clone(srv.Argv)
	program := setuptest.Read(t, argv[len(argv)-1])
	at := defaultOf(t, program, "protected-mode")
	if program[at] != 1 {
		t.Fatalf("the default of protected-mode is not at byte %d of %s", at, argv[len(argv)-1])
	}
	program[at] = 0
	argv[len(argv)-1] = filepath.Join(t.TempDir(), "redis")
	setuptest.WriteProgram(t, argv[len(argv)-1], string(program))
	return argv
}

// defaultInRow is where a row of config.c's table has the default of a boolean. The row begins with a pointer to the directive's name.
const defaultInRow = 72

// defaultOf returns the position of a boolean directive's default in a 64-bit program of Redis 8.6.
func defaultOf(t *testing.T, program []byte, directive string) uint64 {
	t.Helper()
	f, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		t.Fatal(err)
	}
	text, data, relocations := f.Section(".rodata"), f.Section(".data"), f.Section(".rela.dyn")
	name := uint64(bytes.Index(program, []byte("\x00"+directive+"\x00"))+1) - text.Offset + text.Addr
	for r := relocations.Open(); ; {
		var pointer elf.Rela64
		if err := binary.Read(r, f.ByteOrder, &pointer); err != nil {
			t.Fatalf("nothing points to the name %s: %v", directive, err)
		}
		if uint64(pointer.Addend) == name {
			return pointer.Off - data.Addr + data.Offset + defaultInRow
		}
	}
}
