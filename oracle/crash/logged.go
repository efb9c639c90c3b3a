package crash

import "slices"

// Logged returns the reports in a log that a process may outlive, such as UBSan's. Unlike [Survived] it also works after the process was
// stopped.
func Logged(log string) []*Report {
	return slices.DeleteFunc(All(log), func(r *Report) bool { return r.Class == Fatal || r.doubtful || r.Key() == "" })
}
