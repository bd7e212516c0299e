// Package syntax reads the text of a Lua 5.1 script, and returns its tree with all names resolved.
//
// Invariant: reading takes linear time, and the tree is at most MaxDepth levels deep, except along the first operands
// of Binary, Index and Call. Users of the tree must follow those with a loop.
package syntax

// Expr is an expression: one of the types from Nil to Call.
type Expr interface{ expr() }

type (
	// Nil is the constant nil.
	Nil struct{}
	// Bool is true or false.
	Bool bool
	// Number is a numeric constant.
	Number float64
	// String is a string constant.
	String string
	// Vararg is "...".
	Vararg struct{}

	// Local is a local variable. Its declaration and all its uses in the same function share one Local.
	Local struct {
		Name     string
		Captured bool  // an inner function uses it
		Register uint8 // for the compiler

		used     bool
		owner    *scope
		shadowed *Local
	}

	// Upvalue is a local variable of an enclosing function.
	Upvalue struct {
		Name  string
		Index int // in Function.Upvalues
	}

	// Global is a global variable.
	Global struct {
		Name string
		Line int
	}

	// Function is the definition of a function, or a whole script.
	Function struct {
		Params   []*Local
		IsVararg bool
		Arg      *Local // the variable arg, if the function uses it
		HasDots  bool   // the function uses "...", so arg is nil
		Upvalues []Expr // each is a *Local or an *Upvalue of the enclosing function
		Body     []Stmt
		EndLine  int
	}

	// Table is a table constructor.
	Table struct{ Fields []Field }

	// Single is the first value of a call or of "...".
	Single struct{ X Expr }

	// Unary is Minus, Not or Length with its operand.
	Unary struct {
		Op   Token
		X    Expr
		Line int
	}

	// Binary is an arithmetic operation or a comparison.
	Binary struct {
		Op   Token
		X, Y Expr
		Line int
	}

	// Series is two or more operands that are joined by one of And, Or and Concat.
	Series struct {
		Op    Token
		Parts []Expr
		Line  int
	}

	// Index is X[Key].
	Index struct {
		X, Key Expr
		Line   int
	}

	// Call is X(Args), or X:Method(Args) if Method is not empty.
	Call struct {
		X      Expr
		Method string
		Args   []Expr
		Line   int
	}
)

// Field is a part of a table constructor. Key is nil for an element of the list.
type Field struct {
	Key, Value Expr
	Line       int
}

func (Nil) expr()       {}
func (Bool) expr()      {}
func (Number) expr()    {}
func (String) expr()    {}
func (Vararg) expr()    {}
func (*Local) expr()    {}
func (*Upvalue) expr()  {}
func (*Global) expr()   {}
func (*Function) expr() {}
func (*Table) expr()    {}
func (*Single) expr()   {}
func (*Unary) expr()    {}
func (*Binary) expr()   {}
func (*Series) expr()   {}
func (*Index) expr()    {}
func (*Call) expr()     {}

// IsMultiple reports whether an expression may have any number of values.
func IsMultiple(e Expr) bool {
	switch e.(type) {
	case *Call, Vararg:
		return true
	}
	return false
}

// Truth returns whether a constant counts as true. ok is false if e is not a constant.
func Truth(e Expr) (truth, ok bool) {
	switch e := e.(type) {
	case Nil:
		return false, true
	case Bool:
		return bool(e), true
	case Number, String:
		return true, true
	}
	return false, false
}

// Stmt is a statement: a *Call, or one of the types from Declare to Break.
type Stmt interface{ stmt() }

type (
	// Declare is "local Names = Values".
	Declare struct {
		Names     []*Local
		Values    []Expr
		Recursive bool // "local function": the value can use the name
	}

	// Assign is "Targets = Values".
	Assign struct {
		Targets, Values []Expr
		Line            int
	}

	// Do is a block.
	Do struct{ Body []Stmt }

	// If runs the first of its clauses whose condition holds, or Else.
	If struct {
		Clauses []Clause
		Else    []Stmt
	}

	// While is a loop that tests its condition first.
	While Clause

	// Repeat is a loop that ends when its condition holds.
	Repeat Clause

	// NumericFor is "for Name = Start, Limit, Step".
	NumericFor struct {
		Name               *Local
		Start, Limit, Step Expr
		Body               []Stmt
		Line               int
	}

	// GenericFor is "for Names in Values".
	GenericFor struct {
		Names  []*Local
		Values []Expr
		Body   []Stmt
		Line   int
	}

	// Return ends a function.
	Return struct{ Values []Expr }

	// Break ends the innermost loop.
	Break struct{}
)

// Clause is a block with a condition.
type Clause struct {
	Condition Expr
	Body      []Stmt
}

func (*Call) stmt()       {}
func (*Declare) stmt()    {}
func (*Assign) stmt()     {}
func (*Do) stmt()         {}
func (*If) stmt()         {}
func (*While) stmt()      {}
func (*Repeat) stmt()     {}
func (*NumericFor) stmt() {}
func (*GenericFor) stmt() {}
func (*Return) stmt()     {}
func (Break) stmt()       {}
