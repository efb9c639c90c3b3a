// Package judgetest calibrates the judge: it runs cases, and every fuzzer that takes a target, against servers with faults that are hard to repeat.
// It has only tests.
package judgetest
