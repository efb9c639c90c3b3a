package config

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// parseSpecial parses the directives that have their own syntax. old is the current value.
func (d *Directive) parseSpecial(args []string, old string) (value, errText string) {
	for i := range args {
		args[i] = cstr.String(args[i])
	}
	if len(args) == 1 && args[0] == "" {
		args = nil
	}
	switch d.Name {
	case "save":
		if !validSavePoints(args) {
			return "", "Invalid save parameters"
		}
	case "bind":
		if len(args) > 16 {
			return "", "Too many bind addresses specified."
		}
	case "notify-keyspace-events":
		for _, a := range args {
			if strings.Trim(a, events+"AKEm") != "" {
				return "", "Invalid event class character. Use 'Ag$lshzxeKEtmdn'."
			}
		}
		return eventClasses(strings.Join(args, "")), ""
	case "replicaof":
		if len(args) != 2 {
			return "", "wrong number of arguments"
		}
		if strings.EqualFold(args[0], "no") && strings.EqualFold(args[1], "one") {
			args = nil
		} else if p, err := strconv.Atoi(args[1]); err != nil || p < 0 || p > 65535 {
			return "", "Invalid master port"
		}
	case "oom-score-adj-values":
		return parseOOMScores(args)
	case "client-output-buffer-limit":
		return parseOutputLimits(args, old)
	case "latency-tracking-info-percentiles":
		return parsePercentiles(args)
	}
	return strings.Join(args, " "), ""
}

// validSavePoints reports whether there are pairs of seconds and changes.
func validSavePoints(args []string) bool {
	for i, a := range args {
		n, err := strconv.ParseInt(a, 10, 64)
		if err != nil || i%2 == 0 && n < 1 || i%2 == 1 && n < 0 {
			return false
		}
	}
	return len(args)%2 == 0
}

func parseOOMScores(args []string) (value, errText string) {
	if len(args) != 3 {
		return "", "wrong number of arguments"
	}
	for i, a := range args {
		n, err := strconv.ParseInt(a, 10, 64)
		if err != nil || n < -2000 || n > 2000 {
			return "", "Invalid oom-score-adj-values, elements must be between -2000 and 2000."
		}
		args[i] = strconv.FormatInt(n, 10)
	}
	return strings.Join(args, " "), ""
}

func parsePercentiles(args []string) (value, errText string) {
	for i, a := range args {
		f, err := strconv.ParseFloat(a, 64)
		switch {
		case err != nil:
			return "", "Invalid latency-tracking-info-percentiles parameters"
		case f < 0 || f > 100:
			return "", "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]"
		}
		args[i] = strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(f, 'f', 6, 64), "0"), ".")
	}
	return strings.Join(args, " "), ""
}
