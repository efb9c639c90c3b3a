package datacmd

// sortWindow sorts just enough that a[from] through a[to] are in their final positions. Equal elements end up in the same order as in
// Redis. Mirrors pqsort.c, the quicksort of Bentley and McIlroy.
func sortWindow[T any](a []T, compare func(a, b T) int, from, to int) {
	for {
		n := len(a)
		if n < 7 {
			for i := 1; i < n; i++ {
				for j := i; j > 0 && compare(a[j-1], a[j]) > 0; j-- {
					a[j], a[j-1] = a[j-1], a[j]
				}
			}
			return
		}
		low, high := partition(a, compare)
		if low > 1 && to >= 0 && from < low {
			sortWindow(a[:low], compare, from, to)
		}
		if a = a[high:]; len(a) < 2 || to < high || from >= n {
			return
		}
		from, to = from-high, to-high
	}
}

// partition moves the elements less than the pivot to a[:low], and the greater ones to a[high:].
func partition[T any](a []T, compare func(a, b T) int) (low, high int) {
	n := len(a)
	p := pivot(a, compare)
	a[0], a[p] = a[p], a[0]
	// Elements equal to the pivot are parked before left and after right until the rest is partitioned.
	left, i, j, right := 1, 1, n-1, n-1
	for {
		for ; i <= j; i++ {
			r := compare(a[i], a[0])
			if r > 0 {
				break
			}
			if r == 0 {
				a[left], a[i] = a[i], a[left]
				left++
			}
		}
		for ; i <= j; j-- {
			r := compare(a[j], a[0])
			if r < 0 {
				break
			}
			if r == 0 {
				a[j], a[right] = a[right], a[j]
				right--
			}
		}
		if i > j {
			break
		}
		a[i], a[j] = a[j], a[i]
		i++
		j--
	}
	exchange(a, 0, i, min(left, i-left))
	exchange(a, i, n, min(right-j, n-1-right))
	return i - left, n - (right - j)
}

// exchange swaps a[from:from+n] with a[end-n:end].
func exchange[T any](a []T, from, end, n int) {
	for i := range n {
		a[from+i], a[end-n+i] = a[end-n+i], a[from+i]
	}
}

// pivot returns the index of an approximate median.
func pivot[T any](a []T, compare func(a, b T) int) int {
	median := func(i, j, k int) int {
		rises := compare(a[i], a[j]) < 0
		if next := compare(a[j], a[k]); rises && next < 0 || !rises && next > 0 {
			return j
		}
		if compare(a[i], a[k]) < 0 == rises {
			return k
		}
		return i
	}
	n := len(a)
	low, middle, high := 0, n/2, n-1
	if n == 7 {
		return middle
	}
	if d := n / 8; n > 40 {
		low, middle, high = median(low, low+d, low+2*d), median(middle-d, middle, middle+d), median(high-2*d, high-d, high)
	}
	return median(low, middle, high)
}
