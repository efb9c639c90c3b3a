// Package nodesconf reads and writes nodes.conf, the file in which a Redis Cluster node keeps what
// it knows of the cluster, in the format of Redis 8.6.3. A line of CLUSTER NODES is the same
// text with less in it, so it is made here too.
//
// A damaged file is an error that names the line, the column and the cause. What Redis starts from is
// a file here, too: the last line may lack its end, the variables may be missing, and a power cut may have left zeros.
//
// It opens no file and gives lines no meaning beyond their form: which node owns what is the
// business of node/cluster.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package nodesconf
