package linecov

import (
	"debug/dwarf"
	"debug/elf"
	"errors"
	"io"
	"path/filepath"
	"sync"
)

// lineTable is what the debug information of an ordinary build says about the source lines. Every line in the Profile has a count of zero.
type lineTable struct {
	Profile
	// addresses has the address at which each statement of a line begins, in every place where the line's code was inlined.
	addresses map[*Line][]uint64
	// symbols maps addresses to function names. It is set only while a compilation unit from -gsplit-dwarf is read, whose functions are described
	// in a .dwo file.
	symbols map[uint64]string
}

// readLineTable reads the line table of an ELF program. The table is empty if the program has no debug information, and also for a Go program,
// because Go's runtime would not survive a breakpoint.
func readLineTable(program string) (*lineTable, error) {
	t := &lineTable{Profile: Profile{}, addresses: map[*Line][]uint64{}}
	f, err := elf.Open(program)
	if err != nil {
		return t, err
	}
	defer f.Close()
	if f.Section(".go.buildinfo") != nil {
		return t, nil
	}
	if f.Section(".debug_line") == nil {
		if f = linkedDebugFile(program, f); f == nil {
			return t, nil
		}
	}
	symbols := sync.OnceValue(func() map[uint64]string { return functionSymbols(f) })
	data, err := f.DWARF()
	if err != nil {
		return t, err
	}
	var files []*dwarf.LineFile // the source files of the current compilation unit
	for entries := data.Reader(); ; {
		e, err := entries.Next()
		if e == nil {
			return t, err
		}
		switch e.Tag {
		case dwarf.TagCompileUnit, dwarf.TagPartialUnit, dwarf.TagSkeletonUnit:
			if t.symbols = nil; isSplit(e) {
				t.symbols = symbols()
			}
			if files, err = t.addUnit(data, e); err != nil {
				return t, err
			}
		case dwarf.TagSubprogram:
			t.addDefinition(data, e, files)
			entries.SkipChildren()
		}
	}
}

// addUnit adds the lines of a compilation unit, and returns its files.
func (t *lineTable) addUnit(data *dwarf.Data, unit *dwarf.Entry) ([]*dwarf.LineFile, error) {
	rows, err := data.LineReader(unit)
	if rows == nil {
		return nil, err
	}
	dir, _ := unit.Val(dwarf.AttrCompDir).(string)
	for _, f := range rows.Files() {
		if f != nil && !filepath.IsAbs(f.Name) && filepath.IsAbs(dir) { // DWARF 5 leaves a relative directory to the reader
			f.Name = filepath.Join(dir, f.Name)
		}
	}
	var sequence []dwarf.LineEntry
	for {
		var row dwarf.LineEntry
		switch err := rows.Next(&row); {
		case errors.Is(err, io.EOF):
			return rows.Files(), nil
		case err != nil:
			return nil, err
		case row.EndSequence:
			t.addSequence(sequence, row.Address)
			sequence = sequence[:0]
		default:
			sequence = append(sequence, row)
		}
	}
}

// addSequence adds the line table's rows for one piece of contiguous code. It skips a sequence at address zero: the linker moves discarded code
// there, and the rows of that code may point into the middle of other instructions.
func (t *lineTable) addSequence(rows []dwarf.LineEntry, end uint64) {
	if len(rows) == 0 || rows[0].Address == 0 || rows[0].Address > end {
		return
	}
	for _, row := range rows {
		if row.IsStmt && row.Line > 0 && row.File != nil && row.Address < end {
			line := t.file(row.File.Name).addLine(row.Line, "", 0)
			t.addresses[line] = append(t.addresses[line], row.Address)
			if name := t.symbols[row.Address]; name != "" {
				delete(t.symbols, row.Address) // later rows at this address may be of inlined code
				t.file(row.File.Name).addFunction(name, row.Line, 0)
			}
		}
	}
}

// addDefinition notes where a function begins. For a method, the name and often the file are not in e, but in the DWARF entry of the method's
// declaration.
func (t *lineTable) addDefinition(data *dwarf.Data, e *dwarf.Entry, files []*dwarf.LineFile) {
	line, located := e.Val(dwarf.AttrDeclLine).(int64)
	if !located || e.Val(dwarf.AttrDeclaration) != nil {
		return
	}
	name, _ := e.Val(dwarf.AttrName).(string)
	file, hasFile := e.Val(dwarf.AttrDeclFile).(int64)
	if at, isMethod := e.Val(dwarf.AttrSpecification).(dwarf.Offset); isMethod {
		entries := data.Reader()
		entries.Seek(at)
		if declared, _ := entries.Next(); declared != nil { // without the declaration, the function stays nameless
			name, _ = declared.Val(dwarf.AttrName).(string)
			if !hasFile {
				file, hasFile = declared.Val(dwarf.AttrDeclFile).(int64)
			}
		}
	}
	fileIsListed := hasFile && file >= 0 && file < int64(len(files)) && files[file] != nil // the index comes from the file, and may be corrupt
	if name != "" && fileIsListed {
		t.file(files[file].Name).addFunction(name, int(line), 0)
	}
}

// nameFunctions assigns each line of a file to a function: the last one that begins on or before that line.
func (f *File) nameFunctions() {
	begins := map[int]string{}
	for name, fn := range f.Functions {
		begins[fn.Line] = max(begins[fn.Line], name)
	}
	function, n := "", 0
	for _, number := range f.Numbers() {
		for ; n <= number; n++ {
			if name := begins[n]; name != "" {
				function = name
			}
		}
		f.Lines[number].Function = function
	}
}
