package repl

// Ready lists the effects that the caller must perform, in field order.
type Ready struct {
	Log []Line
	// Last and LastBeside come with Close. They are what the replica had to send before it read the line that made it give up.
	Last, LastBeside []byte
	// Reset and ResetBeside come with Close. They say that the main connection or the RDB channel is to end with a TCP reset.
	Reset, ResetBeside bool

	Close bool // close the main connection and the RDB channel
	Dial  bool // open a new main connection to Host and Port
	Send  []byte
	// CloseBeside, DialBeside and SendBeside are the same for the RDB channel, the second connection that carries only the snapshot.
	CloseBeside, DialBeside bool
	SendBeside              []byte
	// Snapshot is the next part of an RDB file. Whole marks the last part; the caller then loads the file and calls Loaded or Lost.
	Snapshot []byte
	Whole    bool
	Renamed  bool   // the replication ID changed, which this server's own replicas must learn
	Stream   []byte // commands to execute and add to the replication offset
}

// Empty reports whether there is nothing to do.
func (r *Ready) Empty() bool {
	return len(r.Log) == 0 && !r.Close && !r.Dial && len(r.Send) == 0 && !r.CloseBeside && !r.DialBeside && len(r.SendBeside) == 0 &&
		len(r.Snapshot) == 0 && !r.Whole && !r.Renamed && len(r.Stream) == 0
}

// Line is a log message.
type Line struct {
	Warning bool
	Text    string
}
