package linecov

import (
	"bytes"
	"debug/dwarf"
	"debug/elf"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
)

// This file reads debug information that is partly or completely outside the program.

// isSplit reports whether a unit was compiled with -gsplit-dwarf. The program then has the unit's lines, but not the unit's functions.
func isSplit(unit *dwarf.Entry) bool {
	const gnuDwoName dwarf.Attr = 0x2130 // what DWARF 4 has in place of AttrDwoName
	return unit.Val(dwarf.AttrDwoName) != nil || unit.Val(gnuDwoName) != nil
}

// functionSymbols returns the names of a program's functions by their addresses, without the suffixes of an optimizer's copies.
func functionSymbols(f *elf.File) map[uint64]string {
	names := map[uint64]string{}
	symbols, _ := f.Symbols() // without symbols, the functions stay nameless
	for _, s := range symbols {
		if name, suffix, _ := strings.Cut(s.Name, "."); elf.ST_TYPE(s.Info) == elf.STT_FUNC && !strings.Contains(suffix, "cold") {
			names[s.Value] = name
		}
	}
	return names
}

// linkedDebugFile returns the file that objcopy --add-gnu-debuglink has named in a program, if it is next to the program, or else nil. The file's
// checksum must match, because the addresses of another build would put breakpoints inside instructions.
func linkedDebugFile(program string, f *elf.File) *elf.File {
	section := f.Section(".gnu_debuglink")
	if section == nil {
		return nil
	}
	link, _ := section.Data() // unreadable data fails the length check below
	name, rest, _ := bytes.Cut(link, []byte{0})
	if len(rest) < crc32.Size {
		return nil
	}
	checksum := f.ByteOrder.Uint32(rest[len(rest)-crc32.Size:])
	for _, dir := range []string{".", ".debug"} {
		data, err := os.ReadFile(filepath.Join(filepath.Dir(program), dir, filepath.Base(string(name))))
		if err != nil || crc32.ChecksumIEEE(data) != checksum {
			continue
		}
		if debug, err := elf.NewFile(bytes.NewReader(data)); err == nil && debug.Section(".debug_line") != nil {
			return debug
		}
	}
	return nil
}
