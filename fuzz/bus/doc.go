// Package bus fuzzes the cluster bus. It generates episodes of packets from seeds, sends the same bytes to Redis and to
// the target, and reports each difference as a case.
//
// Package busgen generates the episodes, and its model predicts how many answers to wait for. If both sides deviate from the model in the same
// way, the episode ends and the summary counts it as cut. Package buscase writes the cases. Invariant: a difference is always between the two
// servers, never between a server and the model.
//
// Packets go out in windows of up to 128 on one link, with one write and one fence. The fence is a PING that repeats the actor's last
// header; its PONG proves that the window was processed. On a link that the node dialed, the node's packet counter serves as the fence.
// Answers are compared after each window. CLUSTER NODES, INFO, SLOTS, LINKS, ROLE and the messages of a subscriber are compared every 256
// packets and at the end; SHARDS, nodes.conf and the facts of a snapshot only at the end. Package state reads them. A server is started
// from every nodes.conf of a new shape.
//
// A lane is a pair of nodes, one for each side, that runs episodes one at a time. A difference is reproduced and shrunk on the same lane. Package
// triage then confirms, reduces and groups it.
//
// Triage tries a crash or hang of the target on the reference (stream.go). If it is new, it is shrunk on servers of its own while the fuzzing
// goes on (report.go). Later episodes leave its trigger out (steer.go), so once the target has failed, what a seed sends also depends on
// timing.
//
// The packet matrix comes before the generated episodes (matrix.go). It depends on neither the codec nor the model, and its sheets run as
// cases (sheet.go).
//
// Inputs that are unsafe for Redis go to the target alone: one packet per reject rule (sweep.go), the known bugs of Redis (knownbugs.go),
// the unsafe part of the matrix, then solo episodes, each on a new server that only has to survive (solo.go). Without an oracle the engine does nothing else. Whatever the
// target lacks is left out (gaps.go).
//
// In a gate, the episodes share those known inputs, and also the unsafe commands and busgen's tour (gate.go).
//
// Episodes are in the dialect of the bus that the probe found.
//
// A case writes each packet separately, so a bug that needs two packets in one read does not reproduce from a case.
//
// Limits:
//   - Answers are compared only if the target has Redis's bus, the feature admin, CLUSTER MYID and CLUSTER NODES. On links that the node has opened,
//     CLUSTER INFO must also count packets.
//   - Answers are not compared for packets whose effect Redis leaves undefined, or of a dialect that only one side speaks. A few malformed packets
//     can only be sent in reply to the target.
//   - If the codec wrongly calls a packet unsafe, only the cases can show the bug. Crashes that depend on the contents of memory can cause false
//     alarms.
package bus
