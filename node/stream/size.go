package stream

// Bytes estimates the memory that the stream takes in Redis.
func (s *Stream) Bytes() int64 {
	const empty, nodeBytes, groupBytes, consumerBytes, pendingBytes = 240, 16, 208, 120, 64
	n := int64(empty)
	for _, node := range s.nodes {
		n += int64(len(node.lp)) + nodeBytes
	}
	for _, g := range s.Groups {
		n += groupBytes + int64(len(g.Consumers))*consumerBytes + int64(g.Pending.Len())*pendingBytes
	}
	return n
}
