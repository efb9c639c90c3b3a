// Package event defines the classes of keyspace notifications.
package event

import "strings"

// Class is a set of event classes and of the channels that they are published on (server.h:NOTIFY_*).
type Class uint32

// The classes are in the order of [letters].
const (
	ToKeyspace Class = 1 << iota // publish on the key's channel
	ToKeyevent                   // publish on the event's channel
	Generic
	String
	List
	Set
	Hash
	ZSet
	Expired
	Evicted
	Stream
	KeyMiss
	Module
	New
	Overwritten
	TypeChanged
)

// letters are the classes as notify-keyspace-events spells them.
const letters = "KEg$lshzxetmdnoc"

// Parse mirrors notify.c:keyspaceEventsStringToFlags. The text has only known letters, because the directive was checked.
func Parse(text string) (classes Class) {
	for _, r := range strings.ReplaceAll(text, "A", "g$lshzxetd") {
		classes |= 1 << strings.IndexRune(letters, r)
	}
	return classes
}
