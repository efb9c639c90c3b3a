//go:build slow

package longtest

const slowTag = true
