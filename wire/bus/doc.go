// Package bus is the codec of the Redis Cluster bus: the binary packets that
// cluster nodes exchange on their bus ports.
//
// It knows three layers and keeps them apart, as Redis does:
//
//   - framing ([FrameLen]): where a packet ends; a violation costs the sender its link.
//   - packet sanity ([Check]): what Redis validates on the raw bytes, in its order,
//     before it looks at who sent them; a violation costs only the packet.
//   - layout ([Parse], [Decoder], [Packet.Append]): bytes to fields and back, without loss.
//
// [Packet.MarshalText] gives the form that people read in cases and transcripts, and
// [Build] makes the packets, right or deliberately wrong, that a test sends.
//
// The functions speak Redis's bus. [Dialect] has the same ones for Valkey's, and [Detect] says which of the two a packet is in.
//
// The package does not interpret packets: a node decides who the sender is, whether to accept its claims, and what to answer. It opens no
// connections and keeps no state between packets.
//
// Valkey sends PUBLISH, PUBLISHSHARD and MODULE with a light header of 16 bytes to peers that take it, and has three more node flags. Its
// extension 4 is an address for clients, not Redis's internal secret, and it adds the extensions 5 to 8.
package bus
