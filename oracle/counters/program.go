package counters

import (
	"cmp"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Toolchain is a kind of instrumentation.
type Toolchain int

// The toolchains.
const (
	Gcov Toolchain = iota
	LLVM
	Go
)

// Program is an executable with counters.
type Program struct {
	Path      string
	Toolchain Toolchain
}

// program says where the counters are. Its addresses are those in the file.
type program struct {
	Program
	entry, main uint64
	returnZero  []byte // the machine code of a function that does so
	spans       []span // ascending
	size        uint64 // of all spans
	sums        []byte // the spans, concatenated; nil until a process was saved
}

type span struct{ addr, size uint64 }

var returnZero = map[elf.Machine][]byte{
	elf.EM_X86_64:  {0x31, 0xc0, 0xc3},                                                       // xor eax, eax; ret
	elf.EM_AARCH64: {0x5f, 0x24, 0x03, 0xd5, 0x00, 0x00, 0x80, 0x52, 0xc0, 0x03, 0x5f, 0xd6}, // bti c; mov w0, #0; ret
}

// inspect finds the counters by the symbols of an executable. It returns nil if there are none.
func inspect(path string) (*program, error) {
	f, err := elf.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	symbols, err := f.Symbols()
	if err != nil && !errors.Is(err, elf.ErrNoSymbols) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	p := &program{Path: path, entry: f.Entry, returnZero: returnZero[f.Machine]}
	addr := map[string]uint64{}
	for _, s := range symbols {
		addr[s.Name] = s.Value
		if strings.HasPrefix(s.Name, "__gcov0.") {
			p.spans = append(p.spans, span{s.Value, s.Size})
		}
	}
	p.main = addr["main"]
	if start, end := addr["runtime.covctrs"], addr["runtime.ecovctrs"]; end > start {
		p.Toolchain, p.main, p.spans = Go, addr["main.main"], []span{{start, end - start}}
	} else if s := f.Section("__llvm_prf_cnts"); s != nil {
		p.Toolchain, p.spans = LLVM, []span{{s.Addr, s.Size}}
	}
	if p.spans == nil || p.main == 0 {
		return nil, nil
	}
	if p.returnZero == nil {
		return nil, fmt.Errorf("%s is for %v; coverage needs amd64 or arm64", path, f.Machine)
	}
	slices.SortFunc(p.spans, func(a, b span) int { return cmp.Compare(a.addr, b.addr) })
	p.spans = slices.Compact(p.spans)
	for _, s := range p.spans {
		p.size += s.size
	}
	return p, nil
}

// memory is that of a process. bias is what the loader has added to the addresses of its program.
type memory struct {
	*os.File
	bias uint64
}

// access calls use with the memory of a process that runs the program.
func (p *program) access(pid, flag int, use func(memory) error) error {
	const atEntry = 9 // the key of the entry point in the auxiliary vector
	aux, err := os.ReadFile(procFile(pid, "auxv"))
	if err != nil {
		return err
	}
	for pair := range slices.Chunk(aux, 16) {
		if binary.NativeEndian.Uint64(pair) != atEntry {
			continue
		}
		f, err := os.OpenFile(procFile(pid, "mem"), flag, 0)
		if err != nil {
			return err
		}
		defer f.Close()
		return use(memory{f, binary.NativeEndian.Uint64(pair[8:]) - p.entry})
	}
	return fmt.Errorf("process %d has no entry point", pid)
}

// read fills values with the spans. gcov has one for each function, so it reads those that are close together in one call.
func (p *program) read(m memory, values []byte) error {
	const maxGap = 4096
	for rest := p.spans; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].addr <= rest[n-1].addr+rest[n-1].size+maxGap {
			n++
		}
		start := rest[0].addr
		block := make([]byte, rest[n-1].addr+rest[n-1].size-start)
		if _, err := m.ReadAt(block, int64(start+m.bias)); err != nil {
			return err
		}
		for _, s := range rest[:n] {
			values = values[copy(values, block[s.addr-start:][:s.size]):]
		}
		rest = rest[n:]
	}
	return nil
}

// add adds the counters of one process. Go keeps the ids of functions among its counters, so there it takes the maximum.
func (p *program) add(values []byte) {
	if p.sums == nil {
		p.sums = values
		return
	}
	order := binary.NativeEndian
	if p.Toolchain == Go {
		for i := 0; i+4 <= len(values); i += 4 {
			order.PutUint32(p.sums[i:], max(order.Uint32(p.sums[i:]), order.Uint32(values[i:])))
		}
		return
	}
	addCounts(p.sums, values)
}

// addCounts adds up counters of 64 bits.
func addCounts(sums, values []byte) {
	order := binary.NativeEndian
	for i := 0; i+8 <= len(values); i += 8 {
		order.PutUint64(sums[i:], order.Uint64(sums[i:])+order.Uint64(values[i:]))
	}
}

// load puts the sums into a process that has not begun to run, and makes its main function return at once.
func (p *program) load(m memory) error {
	sums := p.sums
	for _, s := range p.spans {
		if _, err := m.WriteAt(sums[:s.size], int64(s.addr+m.bias)); err != nil {
			return err
		}
		sums = sums[s.size:]
	}
	_, err := m.WriteAt(p.returnZero, int64(p.main+m.bias))
	return err
}
