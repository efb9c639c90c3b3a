package command

// job is the state of one kind of background work: saves, or rewrites of the append-only file. Times are Unix time in seconds.
type job struct {
	running  bool
	due      bool // it starts when no transaction and no other job is in the way
	failed   bool // the last one
	began    int64
	ended    bool  // one ever has
	took     int64 // the last one that ended
	count    int   // of starts
	failures int   // in a row
}

func (j *job) begin(nowMS int64) {
	j.count++
	j.due, j.running, j.began = false, true, nowMS/1000
}

func (j *job) end(nowMS int64, err error) {
	j.running, j.failed, j.ended, j.took = false, err != nil, true, nowMS/1000-j.began
	if j.failures++; err == nil {
		j.failures = 0
	}
}

// seconds is how long the job has been running, -1 if it is not.
func (j *job) seconds(nowMS int64) int64 {
	if !j.running {
		return -1
	}
	return nowMS/1000 - j.began
}

// lastSeconds is how long the last one took, -1 if there was none.
func (j *job) lastSeconds() int64 {
	if !j.ended {
		return -1
	}
	return j.took
}
