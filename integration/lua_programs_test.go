package integration

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// luaPrelude begins each generated program. A program reports values with out, which shows nothing that may differ
// between two right interpreters: addresses, the order of pairs, and the sign of NaN. fuel bounds the calls,
// so that they stay below the 200 levels of pcall that Redis allows.
const luaPrelude = `local log, fuel = {}, 45
local function show(v, depth)
  if v ~= v then return 'nan' elseif type(v) == 'number' then return string.format('%.17g', v) end
  if type(v) == 'string' then return '"' .. v:gsub('%-nan', 'nan') .. '"' end
  if type(v) == 'nil' or type(v) == 'boolean' then return tostring(v) end
  if type(v) ~= 'table' or depth == 2 then return type(v) end
  local all = {}
  for k, x in pairs(v) do all[#all + 1] = show(k, 2) .. '=' .. show(x, depth + 1) end
  table.sort(all)
  return '{' .. table.concat(all, ' ') .. '}'
end
local function out(...)
  local all, n = {...}, select('#', ...)
  for i = 1, n do all[i] = show(all[i], 0) end
  log[#log + 1] = table.concat(all, ',', 1, n)
  return ...
end
local function id(...) return ... end
local meta = {}
for _, event in ipairs{'add', 'sub', 'mul', 'div', 'mod', 'pow', 'unm', 'concat', 'eq', 'lt', 'call', 'index', 'newindex'} do
  meta['__' .. event] = function(...) out(event, ...) return #log % 3 > 0 and #log, event end
end
local function object(t) return setmetatable(t, meta) end
local ok, e = pcall(function(...)
`

const luaEnding = `end, 1, nil, 'x')
out(ok, e)
return table.concat(log, '\n')`

// luaType is what a variable of a generated program always holds.
type luaType int

const (
	luaAny luaType = iota
	luaNum
	luaStr
	luaList   // numbers without holes, so that its length is certain
	luaRecord // any fields
	luaFunc
	luaCounter // a number that must not be assigned
)

type luaVariable struct {
	name string
	of   luaType
}

// luaWriter generates a program that ends, and whose result the rules of Lua 5.1 and of its reference implementation
// determine.
type luaWriter struct {
	*rand.Rand
	variables []luaVariable
	vararg    bool // the function may use "..."
	loops     int  // around the statement, in this function
	allLoops  int  // in all functions
	budget    int  // of statements
}

// luaProgram returns the program of a seed.
func luaProgram(seed uint64) string {
	w := &luaWriter{Rand: rand.New(rand.NewPCG(seed, 51)), vararg: true, budget: 30}
	var b strings.Builder
	for _, of := range []luaType{luaNum, luaStr, luaAny, luaList, luaRecord} {
		b.WriteString(w.declare(of) + "\n")
	}
	for w.budget > 0 && len(w.variables) < 40 {
		b.WriteString(w.statement(3) + "\n")
	}
	return luaPrelude + b.String() + w.report() + "\n" + luaEnding
}

func (w *luaWriter) pick(choices ...string) string { return choices[w.IntN(len(choices))] }

// expand chooses one of some forms, and replaces its placeholders from left to right.
//
//	$n number    $s string    $a any value    $c condition    $m values    $k key    $i small integer
//	$t table     $l list      $f function     $F function literal          $o arithmetic    $r comparison
func (w *luaWriter) expand(depth int, forms ...string) string {
	var b strings.Builder
	for form := w.pick(forms...); form != ""; {
		text, rest, found := strings.Cut(form, "$")
		b.WriteString(text)
		if !found {
			break
		}
		b.WriteString(w.placeholder(rest[0], depth-1-w.IntN(2)))
		form = rest[1:]
	}
	return b.String()
}

func (w *luaWriter) placeholder(kind byte, depth int) string {
	switch kind {
	case 'n':
		return w.number(depth)
	case 's':
		return w.text(depth)
	case 'a':
		return w.value(depth)
	case 'c':
		return w.condition(depth)
	case 'm':
		return w.values(depth)
	case 'k':
		return w.expand(depth, "1", "2", "3", "'x'", "'y'", "true", "2.5", "$s", "out($i)")
	case 'i':
		return strconv.Itoa(w.IntN(9) - 2)
	case 't':
		return w.variable(luaRecord, "({x = 1})")
	case 'l':
		return w.variable(luaList, "({4, 5, 6})")
	case 'f':
		return w.variable(luaFunc, "id")
	case 'F':
		return "function" + w.function(depth)
	case 'o':
		return w.pick("+", "-", "*", "/", "%")
	}
	return w.pick("==", "~=", "<", "<=", ">", ">=")
}

// hidden reports whether a later variable has the same name as variable i.
func (w *luaWriter) hidden(i int) bool {
	return slices.ContainsFunc(w.variables[i+1:], func(later luaVariable) bool { return later.name == w.variables[i].name })
}

// variable returns the name of a variable of a type, or another expression if there is none.
func (w *luaWriter) variable(of luaType, other string) string {
	found := 0
	for i, v := range w.variables {
		if v.of != of || w.hidden(i) {
			continue
		}
		found++
		if w.IntN(found) == 0 {
			other = v.name
		}
	}
	return other
}

// add declares a variable. There are few names, so that they hide each other.
func (w *luaWriter) add(of luaType) string {
	name := w.pick("a", "b", "c", "d", "g", "h", "p", "q", "u", "v", "w", "x", "y", "z", "goto", "self")
	w.variables = append(w.variables, luaVariable{name, of})
	return name
}

func (w *luaWriter) number(depth int) string {
	if depth <= 0 {
		literal := w.pick("1", "2", "3", "7", "10", "0.5", ".25", "3.", "0x1F", "010", "1e2", "2E-1", "1e15", "0.1", "255")
		return w.pick(literal, w.variable(luaNum, literal), w.variable(luaNum, literal), w.variable(luaCounter, literal))
	}
	return w.expand(depth, "$n $o $n", "$n $o $n", "($n $o $n)", "- $n", "#($s)", "#$l", "($c and $n or $n)", "(out($n))",
		"(tonumber(($a)) or 4)", "select('#', $m)", "('12' $o $n)", "($n $o ' 0x10 ')", "($l[$i] or 6)", "2 ^ 3 ^ 2",
		"math.floor($n)", "math.max($n, $n)", "#{$m}", "#{$a, nil, $m}", "(($s):byte($i) or 5)", "(id($n, $a))",
		"(function() "+w.variable(luaNum, "local _")+" = 8 return 9 end)()")
}

func (w *luaWriter) text(depth int) string {
	if depth <= 0 {
		literal := w.pick(`''`, `'x'`, `"y"`, `'a b c'`, `'k=v, q=w'`, `'\65\t\\\''`, `[[long]]`, `[==[]]]==]`, `"10"`, `'\0z'`)
		return w.pick(literal, w.variable(luaStr, literal))
	}
	return w.expand(depth, "$s .. $s", "($s .. $i .. $s)", "(($s) .. ($s)) .. #$l", "type(($a))", "($c and $s or $s)",
		"($s):upper()", "($s):sub($i, $i)", "string.rep($s, 2)", "($s):reverse()", "(out($s))", "show($a, 1)",
		"(($s):gsub('%w', '<%0>', 2))", "(($s):gsub('(%w)=(%w)', function(k, v) return out(v, k) end))",
		"(($s):match('%a+', $i) or '-')", "('%5s|%-3d|%q'):format($s, $i, $s)", "tostring($c == true)",
		"table.concat({$s, $i, $s}, $s)")
}

func (w *luaWriter) condition(depth int) string {
	if depth <= 0 {
		return w.pick("true", "false", "nil", "1", w.variable(luaAny, "true"), w.variable(luaAny, "nil"))
	}
	return w.expand(depth, "($n $r $n)", "($n $r $n)", "($s $r $s)", "(($a) == ($a))", "(($a) ~= nil)", "not $c", "not not ($a)",
		"($c and $c)", "($c or $c)", "($c and $c or $c)", "($c or $c and $c or $c)", "(not ($c or $c) and $c)", "(out($c))",
		"($a)", "($n $r $n == $c)")
}

func (w *luaWriter) value(depth int) string {
	if depth <= 0 {
		return w.expand(0, "nil", "$c", "$c", "$n", "$s", "$t.x", "$f", "$t")
	}
	switch w.IntN(15) {
	case 0:
		return w.constructor(depth)
	case 1:
		return w.multiple(depth)
	case 2:
		return "(" + w.multiple(depth) + ")"
	}
	return w.expand(depth, "$n", "$s", "$c", "$a and $a", "$a or $a", "($a or $a) and $a", "$c and $a or $a", "$t[ $k ]",
		"$t.y", "$F", "rawget($t, $k)", "(object{} $o ($n))", "(($n) $o object{$a})", "(-object{})", "object{}[ $k ]",
		"(object{} .. $s .. 1)", "(object{1} $r object{2})", "$l[#$l]")
}

// multiple returns an expression with any number of values.
func (w *luaWriter) multiple(depth int) string {
	if w.vararg && w.IntN(3) == 0 {
		return "..."
	}
	return w.expand(depth, "id()", "id($m)", "out($m)", "$f($m)", "$f()", "$f{$m}", "$f'z'", "unpack($l, 1, 2)", "select(2, 1, $m)",
		"pcall($f, $m)", "object{}($m)", "({m = $f}):m($m)", "($s):find('%a', $i)", "unpack({$m}, $i, 3)")
}

func (w *luaWriter) values(depth int) string {
	if depth > 0 && w.IntN(3) == 0 {
		return w.expand(depth, "", "$a, ") + w.multiple(depth)
	}
	return w.expand(depth+1, "$a", "$a", "$a, $a", "$a, $a, $a")
}

func (w *luaWriter) constructor(depth int) string {
	var fields []string
	if w.IntN(20) == 0 { // elements are stored in batches of 50
		fields = slices.Repeat([]string{"1"}, 47+w.IntN(5))
	}
	for range w.IntN(5) {
		fields = append(fields, w.expand(depth, "$a", "$a", "x = $a", "y = out($m)", "[ $k ] = $a", "id($m)"))
	}
	if len(fields) == 0 {
		return "{}"
	}
	return "{" + strings.Join(fields, w.pick(", ", "; ")) + w.pick("", "", ",") + "}"
}

// function returns parameters and a body.
func (w *luaWriter) function(depth int) string {
	outer := *w
	var params []string
	for range w.IntN(3) {
		params = append(params, w.add(luaAny))
	}
	w.loops, w.vararg = 0, w.IntN(2) == 0
	start := "fuel = fuel - 1 if fuel < 0 then return end "
	if w.vararg {
		params = append(params, "...")
		start += w.pick("", "", "out(arg) ")
	}
	body := w.statements(depth) + w.expand(max(depth, 1), "", "return $m ", "return $m ", "return $f($m) ")
	w.variables, w.vararg, w.loops = outer.variables, outer.vararg, outer.loops
	return "(" + strings.Join(params, ", ") + ") " + start + "\n" + body + "end"
}

// typed returns a value for a variable.
func (w *luaWriter) typed(of luaType) string {
	switch of {
	case luaNum:
		return w.number(3)
	case luaStr:
		return "(" + w.text(3) + "):sub(1, 20)"
	case luaList:
		return w.expand(2, "{}", "{$n, $n}", "{3, 1, 2, $i, 2, $i, 9, 1}", "{1, id($i, $i)}")
	case luaRecord:
		return w.constructor(3)
	case luaFunc:
		return "function" + w.function(2)
	}
	return w.value(3)
}

func (w *luaWriter) declare(of luaType) string {
	value := w.typed(of)
	return "local " + w.add(of) + " = " + value
}

// report returns a statement that shows the variables.
func (w *luaWriter) report() string {
	var names []string
	for i, v := range w.variables {
		if !w.hidden(i) {
			names = append(names, v.name)
		}
	}
	return "out(" + strings.Join(names, ", ") + ")"
}

// statements returns some statements, whose variables stay visible.
func (w *luaWriter) statements(depth int) string {
	var b strings.Builder
	for n := w.IntN(4); n > 0 && w.budget > 0 && depth >= 0; n-- {
		b.WriteString(w.statement(depth-1) + ";\n")
	}
	return b.String()
}

// block returns statements in their own scope.
func (w *luaWriter) block(depth int) string {
	outer := w.variables
	body := w.statements(depth)
	if w.loops > 0 && w.IntN(5) == 0 {
		body += "break "
	}
	w.variables = outer
	return body
}

func (w *luaWriter) statement(depth int) string {
	w.budget--
	switch n := w.IntN(20); {
	case n < 3:
		return w.declare(luaType(w.IntN(int(luaCounter))))
	case n < 4:
		values := w.expand(3, "", " = $m", " = $m")
		return "local " + w.add(luaAny) + ", " + w.add(luaAny) + values
	case n < 7:
		return w.assignment()
	case n < 8:
		return w.failing()
	case n < 12 || depth <= 0:
		return w.expand(3, "out($m)", "out($m)", "out($f($m))", w.report(), "do local l = $l l[#l + 1] = $n end",
			"table.insert($l, 1, $n)", "out((table.remove($l)))", "do local o = object{} o[ $k ] = $a end",
			"pcall(table.sort, $l, function(l, r) return out(l, r) % 3 < r % 3 end)")
	case n < 14:
		return w.expand(3, "if $c then\n") + w.block(depth) + w.expand(3, "elseif $c then\n") + w.block(depth) + "else\n" +
			w.block(depth) + "end"
	case n < 15:
		return w.expand(3, "if $c then\n", "do\n") + w.block(depth) + "end"
	case n < 16:
		return "local function " + w.add(luaFunc) + w.function(depth)
	case n < 17 || w.allLoops >= 2:
		return w.expand(4, "out(pcall($F, $m))", "out(xpcall(function(...) error(($a)) end, $F))",
			"do local co = coroutine.wrap(function(...) out(coroutine.yield($f(...))) return coroutine.yield() end) "+
				"out(co($m)) out(co($m)) out(co($m)) out(pcall(co)) end",
			"do local co = coroutine.create($F) out(coroutine.resume(co, $m)) out(coroutine.status(co)) end")
	}
	return w.loop(depth)
}

// assignment assigns to one or more variables and fields.
func (w *luaWriter) assignment() string {
	var targets, values []string
	for range 1 + w.IntN(3) {
		of := luaType(w.IntN(int(luaCounter)))
		target := w.variable(of, "")
		if target == "" || w.IntN(4) == 0 {
			of, target = luaAny, w.expand(2, "$t.x", "$t[ $k ]", "$t["+w.variable(luaStr, "1")+"]", "id($t).y")
		}
		targets, values = append(targets, target), append(values, w.typed(of))
	}
	switch w.IntN(5) {
	case 0:
		values = append(values, w.values(2))
	case 1:
		targets = append(targets, w.variable(luaAny, "id{}.x"), w.variable(luaAny, "id{}.y"))
		values = append(values, w.multiple(2))
	}
	return "do " + strings.Join(targets, ", ") + " = " + strings.Join(values, ", ") + " end"
}

// failing returns a statement that shows the text of an error, if there is one.
func (w *luaWriter) failing() string {
	x, y := w.variable(luaAny, "log.none"), w.variable(luaType(w.IntN(int(luaCounter))), "fuel")
	form := w.pick("return X.f.g", "return X $o Y", "return Y .. 'x' .. X", "return X $r Y", "return X $r 1", "return -Y", "return #X.z",
		"X()", "Y:none()", "local l = X l.f.g = 1", "local l, r = Y, X return l $o r", "return $t.x.y.z", "$t[X] = nil", "return none",
		"none = 1", "for i = 1, X do break end", "for k in Y do break end", "error(X)", "error('e', 2)", "error({X})",
		"return ('x'):sub(Y)", "return math.floor(X)", "return ipairs(X)", "assert(X, 'no')", "return setmetatable({}, Y)",
		"return $s .. Y .. object{} .. $s")
	vararg := w.vararg
	w.vararg = false
	form = w.expand(1, strings.NewReplacer("X", x, "Y", y).Replace(form))
	w.vararg = vararg
	return "out(pcall(function() " + form + " end))"
}

// loop returns a loop that keeps a closure of each round, and calls them afterwards.
func (w *luaWriter) loop(depth int) string {
	outer := w.variables
	var head string
	kind := w.IntN(5)
	switch kind {
	case 0:
		limits := w.expand(2, "1, 3", "3, 1, -1", "$i, 3, 2", "0.1, 0.35, 0.1", "'1', out(2)", "2, 1")
		head = "for " + w.add(luaCounter) + " = " + limits + " do"
	case 1: // with more than three values, Redis's compiler gives the loop's first local variable a wrong register
		values := w.expand(2, "ipairs{$m}", "ipairs({$a, $a})", "next, {$n, $s, $n}", "pairs({$n, $n, x = $a})",
			"('a=1 b=2'):gmatch('(%w)=(%w)')", "function(s, i) if i < s then return i + 1, s end end, 2, 0")
		head = "for " + w.add(luaAny) + ", " + w.add(luaAny) + " in " + values + " do"
	case 2:
		head = w.expand(3, "while round < 3 do", "while round < 3 and $c do", "while not (round >= 2 or $c) do")
	default:
		head = "repeat"
	}
	w.loops++
	w.allLoops++
	body := w.pick("", "", "if false then out(0) end ") + w.declare(luaNum) + "\n"
	kept := w.variables[len(w.variables)-1].name
	body += fmt.Sprintf("round = round + 1 kept[round] = function() %s = %[1]s + 1 %s end\n", kept, w.report())
	body += w.statements(depth) + w.expand(2, "", "if $c then break end\n")
	w.loops--
	w.allLoops--
	end := "end"
	if head == "repeat" {
		end = w.expand(3, "until round > 2 or $c", "until $c or round > 1")
	}
	w.variables = outer
	return "do local round, kept = 0, {}\n" + head + "\n" + body + end + "\nfor _, f in ipairs(kept) do f() f() end end"
}
