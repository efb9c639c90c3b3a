// Package verb reads a case into typed steps. Each verb has a file with its syntax, its documentation and its parsed form (an [Op]), and [Parse]
// makes the [Case] that the other parts of the runner use. The package also checks a case in a dry run, with placeholders for ids and ports.
//
// It starts nothing and sends nothing: package execute runs the ops, and package plan derives what they need.
package verb

import "strings"

// Where is the position of a verb in a step: at the start of the line, or after the name of a node, a puppet or a puppet's connection.
type Where string

// These are the positions of a verb.
const (
	OnLine   Where = "statement" // the verb itself: "wait a within=2s"
	OnNode   Where = "node"      // a node: "a/x recv within=1s"
	OnPuppet Where = "puppet"    // a puppet: "p send PING"
	OnClient Where = "client"    // a connection to the client port of a puppet: "p/x recv within=1s"
)

// Verb is one thing a step can do. docs/generated/verbs.md is generated from the registry.
type Verb struct {
	Name  string
	Where Where
	Usage string // the first line, and the input lines if it has any
	Doc   string

	read  func(r *reader) Op
	lines bool // the verb takes input lines
	fixed int  // how many leading words of a step are essential ([Reading.Fixed]); -1 means all
}

// Verbs lists every verb in the order of the documentation.
func Verbs() []*Verb {
	return []*Verb{
		verbNode, verbCommand, verbSend, verbRecv, verbDownload, verbWindow, verbConnect, verbCloseConn, verbDisk, verbExits, verbHandover,
		verbTraffic, verbDataset, verbPreload, verbColumns, verbRow,
		verbPuppet, verbSet, verbDial, verbPuppetSend, verbPuppetRecv, verbReply, verbFence, verbClose, verbInject,
		verbListen, verbAccept, verbClientRecv, verbClientSend, verbClientAnswer, verbUpload, verbClientClose,
		verbWait, verbHold, verbAgree, verbSnapshot,
		verbKill, verbRestart, verbPause, verbResume,
		verbCut, verbHeal, verbDelay,
	}
}

// findVerb looks up a verb by its keyword. It never returns the verb for a bare command, which has no keyword.
func findVerb(where Where, name string) *Verb {
	for _, v := range Verbs() {
		if v.Where == where && v.Name == name && v != verbCommand {
			return v
		}
	}
	return nil
}

// verbNames lists the verbs of a position, for error messages.
func verbNames(where Where) string {
	var names []string
	for _, v := range Verbs() {
		if v.Where == where && v != verbCommand {
			names = append(names, v.Name)
		}
	}
	return strings.Join(names, " ")
}
