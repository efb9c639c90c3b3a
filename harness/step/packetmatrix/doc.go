// Package packetmatrix describes the steps of the cases in cases/packets, which send each type of bus packet with every length, count, character
// class and shape of extension at its limits.
//
// Such a case is a sheet. Each "inject" step sends one packet in the name of a node that exists only for that step, and answers with what the packet
// has changed. So no step depends on another, and each can be written as a small case of its own.
//
// Invariant: the package does not use wire/bus or the node's core. Both are under test, and must not choose or build their own tests.
//
// tools/gencases enumerates the packets, tools/recordpackets records which of them are unsafe for Redis, and the runner sends them.
package packetmatrix
