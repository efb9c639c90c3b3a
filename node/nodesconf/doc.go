// Package nodesconf reads and writes nodes.conf, the file in which a Redis Cluster node saves its view of the cluster,
// in the format of Redis 8.6.3. It also formats the lines of CLUSTER NODES, which are a shorter form of the same text.
//
// The error for a damaged file names the line, the column and the cause. Any file that Redis starts from is accepted: the final newline or
// the vars line may be missing, and a power failure may have left zeros.
//
// The package opens no files and checks only the syntax. node/cluster interprets the lines.
package nodesconf
