package lua

import (
	"cmp"
	"slices"
	"unsafe"
)

type opcode uint8

// R is a register, K a constant, U an upvalue. X is a register, or a constant if constantBit is set. A jump adds d to the address of the
// next instruction. A count is stored plus one, and zero means "up to the top of the stack".
const (
	opMove      opcode = iota // R[a] = R[b]
	opConstant                // R[a] = K[d]
	opNil                     // R[a] and the next b-1 registers = nil
	opBool                    // R[a] = b != 0; jump
	opGetUp                   // R[a] = U[b]
	opSetUp                   // U[b] = R[a]
	opGetGlobal               // R[a] = the global K[d]
	opSetGlobal               // the global K[d] = R[a]
	opGetIndex                // R[a] = R[b][X[c]]
	opGetField                // the same, where X[c] is a constant string
	opSetIndex                // R[a][X[b]] = X[c]
	opMethod                  // R[a], R[a+1] = R[b][X[c]], R[b]
	opNewTable                // R[a] = a table for d items and 2^b/2 other entries
	opSetList                 // R[a][d+i] = R[a+i], for count b
	opAdd                     // R[a] = X[b] + X[c], and so on
	opSub
	opMul
	opDiv
	opMod
	opPow
	opNegate    // R[a] = -R[b]
	opNot       // R[a] = not R[b]
	opLength    // R[a] = #R[b]
	opConcat    // R[a] = R[b] .. ... .. R[c]
	opJump      // forward
	opLoop      // a backward jump, which counts against the budget
	opEqual     // jump if (X[b] == X[c]) == (a != 0), and so on
	opLess      //
	opLessEqual //
	opTest      // jump if the truth of R[b] == (c != 0)
	opTestSet   // the same, and R[a] = R[b] if it jumps
	opCall      // call R[a] with count b arguments, for count c results from R[a] on
	opTailCall  // the same in place of the running function
	opReturn    // return count b values from R[a] on
	opForPrep   // check R[a], R[a+1], R[a+2] (index, limit, step), take one step back, and jump
	opForLoop   // take a step; if within the limit, R[a+3] = R[a] and jump
	opIterate   // c values from R[a+3] on = R[a](R[a+1], R[a+2]); unless the first is nil, R[a+2] = R[a+3] and jump
	opClose     // close the upvalues from R[a] on
	opClosure   // R[a] = a closure of child d
	opVararg    // count b values from R[a] on = ...
)

const (
	constantBit = 256
	// Many is the number of results that means "all of them".
	Many = -1
)

type instruction struct {
	op   opcode
	a    uint8
	b, c uint16
	d    int32
}

// skip returns the instruction n after in.
func (in *instruction) skip(n int32) *instruction {
	return (*instruction)(unsafe.Add(unsafe.Pointer(in), int(n)*int(unsafe.Sizeof(*in))))
}

// Proto is a compiled function. It never changes, so any number of states may share it.
type Proto struct {
	code      []instruction // the last one never runs, so a pointer to the next instruction is always inside
	constants []Value       // strings have their hashes
	registers int
	params    int
	vararg    bool
	argTable  bool // the extra arguments go into the table "arg", as in Lua 5.0
	captures  []capture
	children  []*Proto

	source string        // the name of the chunk
	lines  []int32       // of each instruction
	names  []operandName // ordered by pc
}

// capture says where a new closure finds an upvalue: in a register or among the upvalues of the enclosing function.
type capture struct {
	local bool
	index int
}

// variable is how an error names a value. The zero variable is no name.
type variable struct {
	kind nameKind
	name string
}

type nameKind uint8

const (
	noName nameKind = iota
	localName
	upvalueName
	globalName
	fieldName
	methodName
)

// String returns the word that errors use.
func (k nameKind) String() string {
	return [...]string{"", "local", "upvalue", "global", "field", "method"}[k]
}

// operandName records the variable whose value an instruction finds in a register.
type operandName struct {
	pc, register int32
	variable
}

// Closure returns the main function of a chunk, with env as its globals.
func (p *Proto) Closure(env *Table) Value { return (&Function{proto: p, Env: env}).Value() }

// before returns the index of the instruction before next.
func (p *Proto) before(next *instruction) int {
	offset := uintptr(unsafe.Pointer(next)) - uintptr(unsafe.Pointer(&p.code[0]))
	return max(int(offset/unsafe.Sizeof(*next))-1, 0)
}

func (p *Proto) nameOf(pc, register int) variable {
	i, _ := slices.BinarySearchFunc(p.names, pc, func(n operandName, pc int) int { return cmp.Compare(int(n.pc), pc) })
	for ; i < len(p.names) && int(p.names[i].pc) == pc; i++ {
		if int(p.names[i].register) == register {
			return p.names[i].variable
		}
	}
	return variable{}
}
