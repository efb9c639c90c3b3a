package varies

import "strings"

// settings are directives under which no two servers reply alike.
var settings = []struct{ directive, but, reason string }{
	{"cluster-slot-stats-enabled=", "cluster-slot-stats-enabled=net", "slot statistics include CPU time and allocator memory"},
}

// Setting returns why servers that are started by this step cannot be compared, or "" if they can.
func Setting(step string) (reason string) {
	for _, s := range settings {
		if strings.Contains(step, s.directive) && !strings.Contains(step, s.but) {
			return s.reason
		}
	}
	return ""
}
