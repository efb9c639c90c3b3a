package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// OutputLimit limits a client's pending output: never above Hard bytes, and above Soft bytes for at most Seconds. Zero means no limit.
type OutputLimit struct{ Hard, Soft, Seconds int64 }

// outputClasses are the client classes, as CONFIG GET names them.
var outputClasses = []string{"normal", "slave", "pubsub"}

func outputClass(name string) int {
	if name = lower(name); name == "replica" {
		name = "slave"
	}
	return slices.Index(outputClasses, name)
}

// parseOutputLimits changes the limits of the classes that args name. Mirrors config.c:updateClientOutputBufferLimit.
func parseOutputLimits(args []string, old string) (value, errText string) {
	if len(args)%4 != 0 {
		return "", "Wrong number of arguments in buffer limit configuration."
	}
	limits := readOutputLimits(old)
	for ; len(args) > 0; args = args[4:] {
		class := outputClass(args[0])
		if class < 0 {
			return "", "Invalid client class specified in buffer limit configuration."
		}
		hard, ok1 := ParseMemory(args[1])
		soft, ok2 := ParseMemory(args[2])
		seconds, err := strconv.ParseInt(args[3], 10, 32)
		if !ok1 || !ok2 || err != nil || seconds < 0 {
			return "", "Error in hard, soft or soft_seconds setting in buffer limit configuration."
		}
		limits[class] = OutputLimit{hard, soft, seconds}
	}
	var out []string
	for i, l := range limits {
		out = append(out, fmt.Sprintf("%s %d %d %d", outputClasses[i], l.Hard, l.Soft, l.Seconds))
	}
	return strings.Join(out, " "), ""
}

// readOutputLimits parses the stored value, which has four words per class in the order of outputClasses.
func readOutputLimits(value string) (limits [3]OutputLimit) {
	f := strings.Fields(value)
	n := func(i int) int64 { v, _ := strconv.ParseInt(f[i], 10, 64); return v } // validated when set
	for i := range limits {
		limits[i] = OutputLimit{n(4*i + 1), n(4*i + 2), n(4*i + 3)}
	}
	return limits
}

// OutputLimit is the limit of a class: normal, replica or pubsub.
func (c *Config) OutputLimit(class string) OutputLimit {
	return readOutputLimits(c.Text("client-output-buffer-limit"))[outputClass(class)]
}
