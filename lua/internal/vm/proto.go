package vm

import "unsafe"

// Op is the operation of an instruction. In the comments, A, B and C are the registers with these numbers, a, b, c and
// x are the fields themselves, and K is a constant. A jump adds x to the position of the next instruction.
type Op uint8

// The operations.
const (
	OpMove       Op = iota // A = B
	OpConstant             // A = K[x]
	OpNil                  // b registers from A on = nil
	OpBool                 // A = b != 0; jump
	OpVararg               // b registers from A on = ...
	OpArgTable             // A = {n = select('#', ...), ...}
	OpGetUpvalue           // A = upvalue b
	OpSetUpvalue           // upvalue b = A
	OpGetGlobal            // A = _G[K[x]]
	OpSetGlobal            // _G[K[x]] = A
	OpGetField             // A = B[K[x]]
	OpSetField             // A[K[x]] = C
	OpGetIndex             // A = B[C]
	OpSetIndex             // A[B] = C
	OpMethod               // A, A+1 = B[K[x]], B
	OpNewTable             // A = a table for x elements and the fields of HashOrder b
	OpSetList              // A[x+1], ... = b registers from A+1 on
	OpClosure              // A = a function of Protos[x]
	OpClose                // close the upvalues from A on

	OpAdd // A = B + C
	OpSubtract
	OpMultiply
	OpDivide
	OpModulo
	OpPower
	OpAddK // A = B + K[x]
	OpSubtractK
	OpMultiplyK
	OpDivideK
	OpModuloK
	OpPowerK
	OpNegate // A = -B; C is B
	OpNot    // A = not B
	OpLength // A = #B
	OpConcat // A = c registers from B on, joined

	OpJump  // jump forwards
	OpLoop  // jump backwards
	OpTest  // jump if the truth of A is c
	OpEqual // jump if the truth of A == B is c
	OpLess
	OpLessEqual
	OpEqualK // jump if the truth of A == K[b] is c
	OpLessK  // for these four, K[b] is a number
	OpLessEqualK
	OpGreaterK
	OpGreaterEqualK

	OpForStart    // check counter A, limit A+1 and step A+2; A -= step; jump
	OpForLoop     // A += step; unless A is past the limit, A+3 = A and jump
	OpIterate     // c registers from A+4 on = A(A+1, A+2); A+3 is the position in a table
	OpIterateLoop // unless A+4 is nil, A+2 = A+4 and jump

	OpCall     // c registers from A on = A(b registers from A+1 on)
	OpTailCall // the same in place of the running function; an OpReturn follows
	OpReturn   // return b registers from A on
)

// All stands for the number of values if only the run knows it. Then the values end at the top of the stack.
const All = 255

// Instruction is an operation with its operands.
type Instruction struct {
	Op      Op
	A, B, C uint8
	X       int32
}

// Proto is a compiled function. It does not change after Finish, so machines can share it.
type Proto struct {
	Code      []Instruction
	Constants []Constant
	Protos    []*Proto // of the inner functions
	Captures  []Capture
	Params    int
	Registers int
	IsVararg  bool

	Source string
	Lines  []int32 // of each instruction
	Names  []Name

	size int // bytes, without the inner functions
}

// Constant is a number or a string that a function uses.
type Constant struct {
	Value Value
	hash  uint64
}

// Capture says where a new closure finds an upvalue: in a register or an upvalue of the running function.
type Capture struct {
	Local bool
	Index uint8
}

// Name is the name that errors give to an operand of an instruction.
type Name struct {
	PC       int32
	Register uint8
	Kind     NameKind
	Text     string
}

// NameKind is the kind of variable that a Name stands for.
type NameKind uint8

// The kinds of names.
const (
	LocalName NameKind = iota
	UpvalueName
	GlobalName
	FieldName
	MethodName
)

func (k NameKind) String() string {
	return [...]string{"local", "upvalue", "global", "field", "method"}[k]
}

// Finish must be called when the exported fields are complete.
func (p *Proto) Finish() {
	p.size = int(unsafe.Sizeof(*p)) + len(p.Source) + sizeOf(p.Code) + sizeOf(p.Constants) + sizeOf(p.Protos) +
		sizeOf(p.Captures) + sizeOf(p.Lines) + sizeOf(p.Names)
	for i := range p.Constants {
		k := &p.Constants[i]
		k.hash = hashOf(k.Value)
	}
}

// sizeOf returns the bytes of a slice's memory.
func sizeOf[T any](s []T) int {
	var element T
	return cap(s) * int(unsafe.Sizeof(element))
}

func constant(s string) Constant { return Constant{String(s), hashOf(String(s))} }
