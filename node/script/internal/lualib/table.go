package lualib

import "github.com/slotdiff/slotdiff/node/script/internal/lua"

func tableLibrary() *lua.Table {
	return library(
		Func("concat", tableConcat),
		Func("foreach", forEach),
		Func("foreachi", forEachItem),
		Func("getn", func(th *lua.Thread) int { return th.Return(lua.Int(th.Table(1).Len())) }),
		Func("maxn", maxIndex),
		Func("insert", tableInsert),
		Func("remove", tableRemove),
		Func("setn", func(th *lua.Thread) int { th.Table(1); th.Errorf("'setn' is obsolete"); return 0 }),
		Func("sort", tableSort),
	)
}

func tableConcat(th *lua.Thread) int {
	separator, t := th.OptStr(2, ""), th.Table(1)
	from, to := th.OptInt(3, 1), th.OptInt(4, t.Len())
	var b []byte
	for i := from; i <= to; i++ {
		s, ok := t.GetInt(i).ToString()
		if !ok {
			th.Errorf("invalid value (%s) at index %d in table for 'concat'", t.GetInt(i).Type(), i)
		}
		th.Work(1)
		if b = th.Append(b, s); i < to {
			b = th.Append(b, separator)
		}
	}
	return th.Return(lua.Bytes(b))
}

func tableInsert(th *lua.Thread) int {
	t := th.Table(1)
	at := t.Len() + 1
	switch th.Top() {
	case 2:
	case 3:
		end := at
		for at = th.Int(2); end > at; end-- {
			th.Work(1)
			th.RawSet(t, lua.Int(end), t.GetInt(end-1))
		}
	default:
		th.Errorf("wrong number of arguments to 'insert'")
	}
	th.RawSet(t, lua.Int(at), th.Arg(th.Top()))
	return 0
}

func tableRemove(th *lua.Thread) int {
	t := th.Table(1)
	end := t.Len()
	at := th.OptInt(2, end)
	if at < 1 || at > end {
		return 0
	}
	removed := t.GetInt(at)
	for th.Work(end - at); at < end; at++ {
		th.RawSet(t, lua.Int(at), t.GetInt(at+1))
	}
	th.RawSet(t, lua.Int(end), lua.Nil)
	return th.Return(removed)
}

func maxIndex(th *lua.Thread) int {
	most := 0.0
	for key := range th.Table(1).All {
		th.Work(1)
		if f, ok := key.Number(); ok && f > most {
			most = f
		}
	}
	return th.ReturnNumber(most)
}

func forEach(th *lua.Thread) int {
	t, f := th.Table(1), th.Function(2).Value()
	for key, v := th.Next(t, lua.Nil); !key.IsNil(); key, v = th.Next(t, key) {
		th.Work(1)
		if result := th.Apply(f, key, v); !result.IsNil() {
			return th.Return(result)
		}
	}
	return 0
}

func forEachItem(th *lua.Thread) int {
	t, f := th.Table(1), th.Function(2).Value()
	for i := range t.Len() {
		th.Work(1)
		if result := th.Apply(f, lua.Int(i+1), t.GetInt(i+1)); !result.IsNil() {
			return th.Return(result)
		}
	}
	return 0
}

func tableSort(th *lua.Thread) int {
	s := sorter{th: th, t: th.Table(1)}
	if !th.Arg(2).IsNil() {
		s.order = th.Function(2).Value()
	}
	s.sort(1, s.t.Len())
	return 0
}

// sorter is a quicksort with the median of three. Scripts see the order of equal items, so it compares and swaps exactly what ltablib.c
// does.
type sorter struct {
	th    *lua.Thread
	t     *lua.Table
	order lua.Value // nil for <
}

// item is a value together with the index from which it was read.
type item struct {
	index int
	value lua.Value
}

func (s *sorter) at(i int) item { return item{i, s.t.GetInt(i)} }

func (s *sorter) less(a, b item) bool {
	s.th.Work(2)
	if s.order.IsNil() {
		return s.th.Less(a.value, b.value)
	}
	return s.th.Apply(s.order, a.value, b.value).Truthy()
}

func (s *sorter) swap(a, b item) {
	s.th.RawSet(s.t, lua.Int(a.index), b.value)
	s.th.RawSet(s.t, lua.Int(b.index), a.value)
}

// arrange swaps two items if the second is less than the first.
func (s *sorter) arrange(i, j int) (swapped bool) {
	a, b := s.at(i), s.at(j)
	if swapped = s.less(b, a); swapped {
		s.swap(a, b)
	}
	return swapped
}

func (s *sorter) sort(low, high int) {
	for low < high {
		if s.arrange(low, high); high-low == 1 {
			return
		}
		middle := low + (high-low)/2
		if !s.arrange(low, middle) {
			s.arrange(middle, high)
		}
		if high-low == 2 {
			return
		}
		// Only the smaller part recurses, which keeps the depth logarithmic.
		if p := s.partition(low, middle, high); p-low < high-p {
			s.sort(low, p-1)
			low = p + 1
		} else {
			s.sort(p+1, high)
			high = p - 1
		}
	}
}

// partition splits the items between low and high around the one at middle, and returns where that ends up.
func (s *sorter) partition(low, middle, high int) int {
	const invalid = "invalid order function for sorting"
	pivot := s.at(middle)
	s.swap(pivot, s.at(high-1))
	left, right := item{index: low}, item{index: high - 1}
	for {
		for left = s.at(left.index + 1); s.less(left, pivot); left = s.at(left.index + 1) {
			if left.index > high {
				s.th.Errorf(invalid)
			}
		}
		for right = s.at(right.index - 1); s.less(pivot, right); right = s.at(right.index - 1) {
			if right.index < low {
				s.th.Errorf(invalid)
			}
		}
		if right.index < left.index {
			s.swap(s.at(high-1), s.at(left.index))
			return left.index
		}
		s.swap(left, right)
	}
}
