package lua

import "github.com/rldb/rldb/lua/internal/vm"

func tableSort(l *vm.Machine) int {
	x := sorter{l: l, t: l.OpenTable(1)}
	if l.Arg(2) != vm.Nil {
		x.order = l.Function(2)
	}
	x.sort(1, x.t.Len())
	return 0
}

// sorter is a quicksort with the median of three. It compares the same pairs as Lua does, because scripts can see the
// order of equal elements.
type sorter struct {
	l     *vm.Machine
	t     *vm.Table
	order vm.Value // a function, or nil for the operator <
}

func (x *sorter) less(a, b vm.Value) bool {
	x.l.Spend(4)
	if x.order.IsNil() {
		return x.l.Less(a, b)
	}
	return x.l.Apply(x.order, a, b).Truth()
}

func (x *sorter) swap(i, j int) {
	a, b := x.t.Element(i), x.t.Element(j)
	x.l.SetElement(x.t, i, b)
	x.l.SetElement(x.t, j, a)
}

// arrange swaps elements i and j if j is less than i, and reports whether it has.
func (x *sorter) arrange(i, j int) bool {
	if !x.less(x.t.Element(j), x.t.Element(i)) {
		return false
	}
	x.swap(i, j)
	return true
}

// sort sorts the elements from low to high. It calls itself only for the smaller part, which bounds the recursion.
func (x *sorter) sort(low, high int) {
	for low < high {
		x.arrange(low, high)
		middle := (low + high) / 2
		if high-low > 1 && !x.arrange(low, middle) {
			x.arrange(middle, high)
		}
		if high-low <= 2 {
			return
		}
		if at := x.partition(low, middle, high); at-low < high-at {
			x.sort(low, at-1)
			low = at + 1
		} else {
			x.sort(at+1, high)
			high = at - 1
		}
	}
}

// partition moves the element at middle to its final place, which it returns.
func (x *sorter) partition(low, middle, high int) int {
	pivot := x.t.Element(middle)
	x.l.Push(pivot) // the script may remove it from the table, and the meter must still see it
	x.swap(middle, high-1)
	for up, down := low+1, high-2; ; up, down = up+1, down-1 {
		for ; x.less(x.t.Element(up), pivot); up++ {
			x.check(up <= high)
		}
		for ; x.less(pivot, x.t.Element(down)); down-- {
			x.check(down >= low)
		}
		if down < up {
			x.swap(high-1, up)
			x.l.Pop()
			return up
		}
		x.swap(up, down)
	}
}

func (x *sorter) check(inRange bool) {
	if !inRange {
		x.l.Errorf("invalid order function for sorting")
	}
}
