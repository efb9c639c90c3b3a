package probes

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// The table is a file that every server maps. Its hits can be read at any time, also between two steps of a running server.

// head and probe have the layout that preload/probe.c reads.
type (
	head struct {
		Probes, Headers, Armed, _ uint32
		Header                    [32]elf.Prog64
	}
	probe struct {
		Address       uint64
		Original, Hit uint8
		_             [6]uint8
	}
)

const breakpoint = 0xcc

func (s *Set) table() string { return filepath.Join(s.dir, "table") }

// Arm gives later servers a probe at each address of a program's file. Each must be the beginning of an instruction. One that is outside
// the program's code is never hit.
func (s *Set) Arm(program string, addresses []uint64) error {
	f, err := elf.Open(program)
	if err != nil {
		return err
	}
	defer f.Close()
	var h head
	if f.Machine != elf.EM_X86_64 || len(f.Progs) > len(h.Header) {
		return fmt.Errorf("%s is no usual program for x86-64", program)
	}
	for i, p := range f.Progs {
		h.Header[i] = elf.Prog64{
			Type: uint32(p.Type), Flags: uint32(p.Flags), Off: p.Off, Vaddr: p.Vaddr, Paddr: p.Paddr, Filesz: p.Filesz, Memsz: p.Memsz, Align: p.Align,
		}
	}
	var list []probe
	for _, address := range slices.Compact(slices.Sorted(slices.Values(addresses))) {
		if original, isCode := byteAt(f, address); isCode && original != breakpoint { // the program's own would trap forever
			list = append(list, probe{Address: address, Original: original})
		}
	}
	h.Probes, h.Headers = uint32(len(list)), uint32(len(f.Progs))
	data, _ := binary.Append(nil, binary.LittleEndian, h) // both have a fixed size
	data, _ = binary.Append(data, binary.LittleEndian, list)
	if err := os.WriteFile(s.table()+".new", data, 0o600); err != nil {
		return err
	}
	return os.Rename(s.table()+".new", s.table())
}

func byteAt(f *elf.File, address uint64) (_ byte, isCode bool) {
	for _, p := range f.Progs {
		if p.Type == elf.PT_LOAD && p.Flags&elf.PF_X != 0 && address-p.Vaddr < p.Filesz {
			var b [1]byte
			_, err := p.ReadAt(b[:], int64(address-p.Vaddr))
			return b[0], err == nil
		}
	}
	return 0, false
}

// Hits returns the addresses that have been executed, and how many servers have had the probes.
func (s *Set) Hits() (hit map[uint64]bool, servers int, _ error) {
	data, err := os.ReadFile(s.table())
	if err != nil {
		return nil, 0, err
	}
	var h head
	r := bytes.NewReader(data)
	if err := binary.Read(r, binary.LittleEndian, &h); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", s.table(), err)
	}
	hit = map[uint64]bool{}
	for p := (probe{}); binary.Read(r, binary.LittleEndian, &p) == nil; {
		if p.Hit != 0 {
			hit[p.Address] = true
		}
	}
	return hit, int(h.Armed), nil
}
