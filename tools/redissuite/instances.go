package main

import (
	"path"
	"regexp"
	"strings"
)

// onInstances reports whether a unit belongs to tests/cluster. That suite has a runner of its own, which starts 20 servers and
// prints its results in another form.
func onInstances(unit string) bool { return strings.HasPrefix(unit, "cluster/tests/") }

func instancesCommand(unit string) []string {
	return []string{"tclsh", "tests/cluster/run.tcl", "--single", path.Base(unit) + ".tcl"}
}

var (
	instancesTest   = regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d> `)
	instancesResult = regexp.MustCompile(`(?m)(OK)$|FAILED: (.*)`)
	// randomIndex matches the random node numbers in some test names.
	randomIndex = regexp.MustCompile(`#\d+`)
)

// parseInstances reads "12:00:00> NAME: OK" and "12:00:00> NAME: FAILED: CAUSE". A test may print before its result.
// Tests that a loop repeats count once, and pass if they always do.
func parseInstances(output string) (r result) {
	for _, text := range instancesTest.Split(ansiColor.ReplaceAllString(output, ""), -1)[1:] {
		line, _, _ := strings.Cut(text, "\n")
		line, _, _ = strings.Cut(line, "FAILED: ")
		t := test{name: randomIndex.ReplaceAllString(line[:max(strings.LastIndex(line, ": "), 0)], "#N"), reason: "it has no result"}
		for _, m := range instancesResult.FindAllStringSubmatch(text, -1) {
			if t.ok, t.reason = m[1] != "", m[2]; !t.ok {
				break
			}
		}
		if earlier := r.find(t.name); earlier == nil {
			r.tests = append(r.tests, t)
		} else if earlier.ok {
			*earlier = t
		}
	}
	return r
}
