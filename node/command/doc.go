// Package command is the command engine. It checks each command in Redis's order, asks node/cluster where it must run,
// and dispatches it through one table. It implements the commands that involve the whole node: transactions, blocking, CLIENT, CLUSTER,
// CONFIG, DEBUG, slot migration and persistence. A command without a handler is checked and routed like any other, and then refused by name.
//
// The other commands are in packages under node/internal. Each declares what it needs from the engine as an interface, and services.go
// implements those.
//
// The engine has no socket, goroutine or file, and reads no clock: the driver passes in complete commands and the time, and takes each
// client's reply bytes.
package command
