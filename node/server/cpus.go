package server

import (
	"strconv"
	"strings"
)

// maxCPU is the exclusive upper bound of a CPU number.
const maxCPU = 1024

// parseCPUs parses a list such as "0,2-3" or "0-20:2", where :2 is a stride. It returns nil for a malformed list. Mirrors
// setcpuaffinity.c:setcpuaffinity.
func parseCPUs(list string) []int {
	var cpus []int
	for part := range strings.SplitSeq(list, ",") {
		part, step, stepped := strings.Cut(part, ":")
		from, to, isRange := strings.Cut(part, "-")
		a, err := strconv.ParseUint(from, 10, 16)
		b, by := a, uint64(1)
		if isRange && err == nil {
			b, err = strconv.ParseUint(to, 10, 16)
		}
		if stepped && err == nil {
			by, err = strconv.ParseUint(step, 10, 16)
		}
		if err != nil || stepped && !isRange || by == 0 || a > b || b >= maxCPU {
			return nil
		}
		for ; a <= b; a += by {
			cpus = append(cpus, int(a))
		}
	}
	return cpus
}
