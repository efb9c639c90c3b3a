package breakpoints

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
)

// A table is a file with breakpoints, which servers map into memory and in which they mark their hits. slotdiff can therefore read the hits at any
// time, even between two steps of a running server.

// head is the header of a breakpoint file, and breakpoint is one of its records. Both have the layout that preload/breakpoint.c reads.
type (
	head struct {
		Breakpoints, Headers, Armed, _ uint32
		Header                         [32]elf.Prog64
	}
	breakpoint struct {
		Address       uint64
		Original, Hit uint8
		_             [6]uint8
	}
)

const trapByte = 0xcc

// emptyTable is the number of an empty breakpoint file. A server that gets it loads the library, but has no breakpoints.
const emptyTable = math.MaxUint32

// table returns the path of the breakpoint file with this number. Each [Watch] has its own file, and all other servers share number 0. All paths
// have the same length, because a path goes into a server's environment, whose size moves the server's stack.
func (s *Set) table(number uint32) string {
	return filepath.Join(s.dir, fmt.Sprintf("table-%08x", number))
}

// ErrTrial is the error of [Set.Arm] if the test breakpoint has failed in the program. The same program could have breakpoints if it ran in another
// way.
var ErrTrial = errors.New("a trial breakpoint does not work in the target, as under Valgrind or in a sandbox")

// Arm gives later servers breakpoints on some lines of a program.
func (s *Set) Arm(program string, lines []Line) error {
	if s.hasFailedTrial(program) {
		return ErrTrial
	}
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
	h.Headers = uint32(len(f.Progs))
	s.head, s.lines, s.original = h, lines, map[uint64]uint8{}
	for _, line := range lines {
		for _, address := range line.Addresses {
			if original, isCode := byteAt(f, address); isCode && original != trapByte { // the program's own trap would fire forever
				s.original[address] = original
			}
		}
	}
	if err := os.WriteFile(s.table(0)+".new", s.encode(), 0o600); err != nil {
		return err
	}
	return os.Rename(s.table(0)+".new", s.table(0))
}

// encode returns the contents of a breakpoint file with no hits yet.
func (s *Set) encode() []byte {
	var list []breakpoint
	for _, address := range slices.Sorted(maps.Keys(s.original)) {
		list = append(list, breakpoint{Address: address, Original: s.original[address]})
	}
	h := s.head
	h.Breakpoints = uint32(len(list))
	data, _ := binary.Append(nil, binary.LittleEndian, h) // both values have a fixed size
	data, _ = binary.Append(data, binary.LittleEndian, list)
	return data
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

// Hits returns the addresses that have been executed, and how many servers have had the breakpoints.
func (s *Set) Hits() (hit map[uint64]bool, servers int, _ error) {
	hit, servers, err := readTable(s.table(0))
	if err != nil {
		return nil, 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(hit, s.watched)
	return hit, servers + s.watchedServers, nil
}

// readTable reads a breakpoint file. It returns the addresses that were hit, and how many servers have loaded the file.
func readTable(path string) (hit map[uint64]bool, servers int, _ error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, 0, err
	}
	var h head
	size, err := binary.Decode(data, binary.LittleEndian, &h)
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", path, err)
	}
	list := make([]breakpoint, (len(data)-size)/binary.Size(breakpoint{}))
	_, _ = binary.Decode(data[size:], binary.LittleEndian, list) // list is sized to fit the data
	hit = map[uint64]bool{}
	for _, p := range list {
		if p.Hit != 0 {
			hit[p.Address] = true
		}
	}
	return hit, int(h.Armed), nil
}
