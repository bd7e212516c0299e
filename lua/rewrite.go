package lua

import (
	"errors"
	"slices"
	"strconv"

	"github.com/yuin/gopher-lua/ast"
)

// rewrite changes a script's syntax tree where gopher-lua differs from Lua 5.1:
//   - It converts numbers to strings differently in a..b, and does not limit the memory. So this
//     becomes a call of the function concat.
//   - It refuses strings as the limits of a loop over numbers. So these become calls of loopNumber.
//   - #t has to look for the end of a large table: see length.
//   - It reads 010 as an octal number.
//   - It calculates the exact remainder for a%b: see modulo.
//   - It assigns values to local variables before it has calculated all of them: see assignment.
//   - A break may leave the variables of a closure to other uses: see loop.
//
// These functions are local variables of the script, whose names no script can use. text is for
// constants.
func rewrite(chunk []ast.Stmt, text string) ([]ast.Stmt, *names, error) {
	r := rewriter{constants: constants{text: text}}
	r.block(chunk)
	if r.tooDeep {
		return nil, nil, errors.New("chunk has too many syntax levels")
	}
	var helpers []ast.Stmt
	for _, name := range [...]string{concatName, loopNumberName, lengthName, moduloName} {
		if r.uses[name] {
			helpers = append(helpers, at(&ast.LocalAssignStmt{Names: []string{name},
				Exprs: []ast.Expr{at(&ast.IdentExpr{Value: name}, 1)}}, 1))
		}
	}
	return slices.Concat(helpers, r.constants.start(), chunk), &r.names, nil
}

const (
	concatName     = "(concat)"
	loopNumberName = "(loop number)"
	lengthName     = "(length)"
	moduloName     = "(modulo)"

	maxSyntax = 1000 // nested expressions and blocks
	maxParts  = 50   // arguments of a call of concat
)

type rewriter struct {
	depth     int
	tooDeep   bool
	breaks    int // seen so far
	functions int // seen so far
	uses      map[string]bool
	names     names
	constants constants
}

// at sets the line of a new node.
func at[N ast.PositionHolder](node N, line int) N {
	node.SetLine(line)
	node.SetLastLine(line)
	return node
}

// enter counts a level of the tree. It returns false if there are too many.
func (r *rewriter) enter() bool {
	r.depth++
	if r.depth > maxSyntax {
		r.tooDeep = true
	}
	return !r.tooDeep
}

func (r *rewriter) block(stmts []ast.Stmt) {
	if r.enter() {
		for i, s := range stmts {
			r.stmt(s)
			if a, ok := s.(*ast.AssignStmt); ok {
				stmts[i] = assignment(a)
			}
		}
	}
	r.depth--
}

// assignment returns a statement that first calculates all parts of the targets and all values, as Lua does, and then
// assigns them. gopher-lua calculates a value where it is stored, if that is a local variable. So a, b = b, a would
// lose one, and a call would change the variables after it.
func assignment(s *ast.AssignStmt) ast.Stmt {
	direct := len(s.Lhs) == 1 && len(s.Rhs) == 1
	switch e := s.Rhs[0].(type) {
	case *ast.LogicalOpExpr:
		direct = false
	case *ast.FuncCallExpr:
		direct = direct && !e.AdjustRet
	case *ast.Comma3Expr:
		direct = direct && !e.AdjustRet
	}
	isName := func(e ast.Expr) bool {
		_, ok := e.(*ast.IdentExpr)
		return ok
	}
	if direct || !slices.ContainsFunc(s.Lhs, isName) {
		return s
	}
	var names []string
	var exprs []ast.Expr
	variable := func() ast.Expr {
		names = append(names, "(value "+strconv.Itoa(len(names))+")")
		return at(&ast.IdentExpr{Value: names[len(names)-1]}, s.Line())
	}
	early := func(e ast.Expr) ast.Expr {
		switch e.(type) {
		case *ast.IdentExpr, *ast.StringExpr, *ast.NumberExpr:
			return e
		}
		exprs = append(exprs, e)
		return variable()
	}
	for _, target := range s.Lhs {
		if t, ok := target.(*ast.AttrGetExpr); ok {
			t.Object, t.Key = early(t.Object), early(t.Key)
		}
	}
	exprs = append(exprs, s.Rhs...)
	// Fields come first, because they may use the old values of the names.
	fields := at(&ast.AssignStmt{}, s.Line())
	var rest []ast.Stmt
	for _, target := range s.Lhs {
		if v := variable(); isName(target) {
			rest = append(rest, at(&ast.AssignStmt{Lhs: []ast.Expr{target}, Rhs: []ast.Expr{v}}, s.Line()))
		} else {
			fields.Lhs, fields.Rhs = append(fields.Lhs, target), append(fields.Rhs, v)
		}
	}
	stmts := []ast.Stmt{at(&ast.LocalAssignStmt{Names: names, Exprs: exprs}, s.Line())}
	if len(fields.Lhs) > 0 {
		stmts = append(stmts, fields)
	}
	return at(&ast.DoBlockStmt{Stmts: append(stmts, rest...)}, s.Line())
}

// inner is block for a part of the script that may run several times, with the expressions before it.
func (r *rewriter) inner(stmts []ast.Stmt, exprs ...*ast.Expr) {
	r.constants.depth++
	for _, e := range exprs {
		*e = r.expr(*e)
	}
	r.block(stmts)
	r.constants.depth--
}

// loop is inner for the body of a loop. At a break, gopher-lua closes upvalues only if a closure uses a variable of
// the body's outermost block. So a body with a break and a function begins with such a closure, which is never made.
func (r *rewriter) loop(stmts *[]ast.Stmt, exprs ...*ast.Expr) {
	breaks, functions := r.breaks, r.functions
	r.inner(*stmts, exprs...)
	if r.breaks == breaks || r.functions == functions || len(*stmts) == 0 {
		return
	}
	const name = "(captured)"
	line := (*stmts)[0].Line()
	closure := at(&ast.FunctionExpr{ParList: &ast.ParList{},
		Stmts: []ast.Stmt{at(&ast.ReturnStmt{Exprs: []ast.Expr{at(&ast.IdentExpr{Value: name}, line)}}, line)}}, line)
	never := at(&ast.IfStmt{Condition: at(&ast.FalseExpr{}, line),
		Then: []ast.Stmt{at(&ast.ReturnStmt{Exprs: []ast.Expr{closure}}, line)}}, line)
	*stmts = append([]ast.Stmt{at(&ast.LocalAssignStmt{Names: []string{name}}, line), never}, *stmts...)
}

// target is expr for what gets a value, so it must not be replaced.
func (r *rewriter) target(e ast.Expr) {
	if a, ok := e.(*ast.AttrGetExpr); ok {
		r.attribute(a)
	}
}

func (r *rewriter) stmt(stmt ast.Stmt) {
	switch s := stmt.(type) {
	case *ast.AssignStmt:
		for _, e := range s.Lhs {
			r.target(e)
		}
		r.exprs(s.Rhs)
	case *ast.LocalAssignStmt:
		r.exprs(s.Exprs)
	case *ast.FuncCallStmt:
		s.Expr = r.expr(s.Expr)
	case *ast.DoBlockStmt:
		r.block(s.Stmts)
	case *ast.WhileStmt:
		r.loop(&s.Stmts, &s.Condition)
	case *ast.RepeatStmt:
		r.loop(&s.Stmts, &s.Condition)
	case *ast.BreakStmt:
		r.breaks++
	case *ast.IfStmt:
		s.Condition = r.expr(s.Condition)
		r.block(s.Then)
		r.block(s.Else)
	case *ast.NumberForStmt:
		s.Init = r.loopNumber(s.Init, "initial value")
		s.Limit = r.loopNumber(s.Limit, "limit")
		s.Step = r.loopNumber(s.Step, "step")
		r.loop(&s.Stmts)
	case *ast.GenericForStmt:
		r.exprs(s.Exprs)
		r.loop(&s.Stmts)
	case *ast.FuncDefStmt:
		r.target(s.Name.Func)
		r.target(s.Name.Receiver)
		r.functions++
		r.inner(s.Func.Stmts)
	case *ast.ReturnStmt:
		r.exprs(s.Exprs)
	}
}

func (r *rewriter) exprs(all []ast.Expr) {
	for i, e := range all {
		all[i] = r.expr(e)
	}
}

// expr returns what replaces an expression, which may be nil.
func (r *rewriter) expr(e ast.Expr) ast.Expr {
	if r.enter() {
		e = r.rewritten(e)
	}
	r.depth--
	return e
}

func (r *rewriter) rewritten(expr ast.Expr) ast.Expr {
	switch e := expr.(type) {
	case *ast.NumberExpr:
		if f, ok := parseNumber(e.Value); ok {
			e.Value = strconv.FormatFloat(f, 'g', -1, 64)
		}
	case *ast.IdentExpr:
		return r.constants.replace(e)
	case *ast.AttrGetExpr:
		r.attribute(e)
		return r.constants.replace(e)
	case *ast.TableExpr:
		for _, f := range e.Fields {
			f.Key, f.Value = r.expr(f.Key), r.expr(f.Value)
		}
	case *ast.FuncCallExpr:
		if e.Method != "" {
			note(&r.names.called, place{line: e.Line()}, "method '"+e.Method+"'")
			note(&r.names.indexed, place{e.Line(), e.Method}, describe(e.Receiver))
		} else {
			note(&r.names.called, place{line: e.Line()}, describe(e.Func))
		}
		e.Func, e.Receiver = r.expr(e.Func), r.expr(e.Receiver)
		r.exprs(e.Args)
	case *ast.LogicalOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.RelationalOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
	case *ast.ArithmeticOpExpr:
		e.Lhs, e.Rhs = r.expr(e.Lhs), r.expr(e.Rhs)
		if e.Operator == "%" {
			return r.call(moduloName, e.Line(), e.Lhs, e.Rhs)
		}
	case *ast.UnaryMinusOpExpr:
		e.Expr = r.expr(e.Expr)
	case *ast.UnaryNotOpExpr:
		e.Expr = r.expr(e.Expr)
	case *ast.UnaryLenOpExpr:
		return r.call(lengthName, e.Line(), r.expr(e.Expr))
	case *ast.FunctionExpr:
		r.functions++
		r.inner(e.Stmts)
	case *ast.StringConcatOpExpr:
		return r.concat(e)
	}
	return expr
}

func (r *rewriter) attribute(e *ast.AttrGetExpr) {
	if key, ok := e.Key.(*ast.StringExpr); ok {
		note(&r.names.indexed, place{e.Line(), key.Value}, describe(e.Object))
	}
	e.Object, e.Key = r.expr(e.Object), r.expr(e.Key)
}

// concat returns a call for a chain a..b..c, which the parser has nested to the right.
func (r *rewriter) concat(e *ast.StringConcatOpExpr) ast.Expr {
	var parts []ast.Expr
	rest := ast.Expr(e)
	for len(parts) < maxParts {
		next, ok := rest.(*ast.StringConcatOpExpr)
		if !ok {
			break
		}
		parts, rest = append(parts, r.expr(next.Lhs)), next.Rhs
	}
	return r.call(concatName, e.Line(), append(parts, r.expr(rest))...)
}

func (r *rewriter) loopNumber(e ast.Expr, what string) ast.Expr {
	if e == nil {
		return nil
	}
	e = r.expr(e)
	if isNumber(e) {
		return e
	}
	return r.call(loopNumberName, e.Line(), e, at(&ast.StringExpr{Value: what}, e.Line()))
}

func isNumber(e ast.Expr) bool {
	_, ok := e.(*ast.NumberExpr)
	return ok
}

// call returns a call of a helper. Its last argument counts as one value, even if it is a call with
// several results.
func (r *rewriter) call(name string, line int, args ...ast.Expr) ast.Expr {
	if r.uses == nil {
		r.uses = map[string]bool{}
	}
	r.uses[name] = true
	switch last := args[len(args)-1].(type) {
	case *ast.FuncCallExpr:
		last.AdjustRet = true
	case *ast.Comma3Expr:
		last.AdjustRet = true
	}
	return at(&ast.FuncCallExpr{Func: at(&ast.IdentExpr{Value: name}, line), Args: args}, line)
}
