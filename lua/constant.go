package lua

import (
	"slices"
	"strings"

	"github.com/yuin/gopher-lua/ast"
)

// constants are expressions that have the same value as long as a script runs, such as redis.call and
// KEYS. To find it takes longer than most instructions, because scripts see the global variables and the
// libraries through locked tables. So rewrite replaces these expressions in loops and functions by local
// variables, which the script sets at its start.
type constants struct {
	text    string // the script; "" if its global variables may change
	depth   int    // loops and functions around the present expression
	indexed map[string]bool
	names   []string
	exprs   []ast.Expr
}

// maxConstants bounds the number of variables.
const maxConstants = 30

// constantTables are the libraries, and the tables that a script gets.
var constantTables = map[string]bool{"redis": true, "string": true, "table": true, "math": true, "cjson": true,
	"cmsgpack": true, "struct": true, "bit": true, "KEYS": false, "ARGV": false}

// replace returns the variable for an expression, or the expression itself.
func (c *constants) replace(expr ast.Expr) ast.Expr {
	if c.depth == 0 || c.text == "" {
		return expr
	}
	table, name := "", ""
	switch e := expr.(type) {
	case *ast.IdentExpr:
		if isLibrary, known := constantTables[e.Value]; known && !isLibrary {
			table, name = e.Value, "("+e.Value+")" // no script can use such a name
		}
	case *ast.AttrGetExpr:
		object, ok1 := e.Object.(*ast.IdentExpr)
		field, ok2 := e.Key.(*ast.StringExpr)
		if ok1 && ok2 && constantTables[object.Value] {
			table, name = object.Value, "("+object.Value+"."+field.Value+")"
		}
	}
	if name == "" || !c.onlyIndexed(table) {
		return expr
	}
	if !slices.Contains(c.names, name) {
		if len(c.names) == maxConstants {
			return expr
		}
		c.names, c.exprs = append(c.names, name), append(c.exprs, expr)
	}
	return at(&ast.IdentExpr{Value: name}, expr.Line())
}

// onlyIndexed reports whether a table's name stands only before a dot or a bracket in the script. Then no
// local variable has the name.
func (c *constants) onlyIndexed(table string) bool {
	yes, known := c.indexed[table]
	if known {
		return yes
	}
	text, found := c.text, true
	for yes = true; yes; {
		_, text, found = strings.Cut(text, table)
		if !found {
			break
		}
		yes = strings.HasPrefix(text, ".") || strings.HasPrefix(text, "[")
	}
	if c.indexed == nil {
		c.indexed = map[string]bool{}
	}
	c.indexed[table] = yes
	return yes
}

// start returns the statement that sets the variables.
func (c *constants) start() []ast.Stmt {
	if len(c.names) == 0 {
		return nil
	}
	return []ast.Stmt{at(&ast.LocalAssignStmt{Names: c.names, Exprs: c.exprs}, 1)}
}
