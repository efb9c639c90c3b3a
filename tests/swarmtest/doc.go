// Package swarmtest runs `fuzz swarm` on the bundled node, behind a proxy that gives it one fault for each check.
package swarmtest
