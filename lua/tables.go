package lua

import "github.com/rldb/rldb/lua/internal/vm"

func tableFunctions() functions {
	return functions{
		"concat": tableConcat, "foreach": tableForEach, "foreachi": tableForEachI, "getn": tableGetN,
		"insert": tableInsert, "maxn": tableMaxN, "remove": tableRemove, "setn": tableSetN, "sort": tableSort,
	}
}

func tableConcat(l *vm.Machine) int {
	separator, t := l.StrOr(2, ""), l.Table(1)
	from, to := l.IntOr(3, 1), l.IntOr(4, t.Len())
	out := l.Buffer()
	for i := from; i <= to; i++ {
		l.Spend(2)
		if v := t.Element(i); !out.WriteValue(v) {
			l.Errorf("invalid value (%s) at index %d in table for 'concat'", v.Kind(), i)
		}
		if i < to {
			out.WriteString(separator)
		}
	}
	return l.Push(out.Finish())
}

func tableInsert(l *vm.Machine) int {
	t := l.OpenTable(1)
	n := t.Len() + 1
	switch l.Top() {
	case 2:
		l.SetElement(t, n, l.Arg(2))
	case 3:
		i := l.Int(2)
		for ; n > i; n-- {
			l.Spend(1)
			l.SetElement(t, n, t.Element(n-1))
		}
		l.SetElement(t, i, l.Arg(3))
	default:
		l.Errorf("wrong number of arguments to 'insert'")
	}
	return 0
}

func tableRemove(l *vm.Machine) int {
	t := l.OpenTable(1)
	n := t.Len()
	i := l.IntOr(2, n)
	if i < 1 || i > n {
		return 0
	}
	l.Push(t.Element(i))
	for ; i < n; i++ {
		l.Spend(1)
		l.SetElement(t, i, t.Element(i+1))
	}
	l.SetElement(t, n, vm.Nil)
	return 1
}

func tableGetN(l *vm.Machine) int { return l.Push(vm.Int(l.Table(1).Len())) }

func tableSetN(l *vm.Machine) int {
	l.Errorf("'setn' is obsolete")
	return 0
}

func tableMaxN(l *vm.Machine) int {
	most := 0.0
	for k := range l.Fields(l.Table(1)) {
		if k.IsNumber() {
			most = max(most, k.Float())
		}
	}
	return l.PushNumber(most)
}

func tableForEach(l *vm.Machine) int {
	t, visit := l.Table(1), l.Function(2)
	for k, v := range l.Fields(t) {
		if result := l.Apply(visit, k, v); result != vm.Nil {
			return l.Push(result)
		}
	}
	return 0
}

func tableForEachI(l *vm.Machine) int {
	t, visit := l.Table(1), l.Function(2)
	for i := range t.Len() {
		if result := l.Apply(visit, vm.Int(i+1), t.Element(i+1)); result != vm.Nil {
			return l.Push(result)
		}
	}
	return 0
}
