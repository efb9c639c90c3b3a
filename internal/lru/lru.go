// Package lru is a map of limited size that forgets the entry which was used least recently. It is not safe for concurrent use.
package lru

import "container/list"

// Cache is such a map.
type Cache[K comparable, V any] struct {
	limit   int
	removed func(V)
	order   list.List // of entry, the least recently used first
	byKey   map[K]*list.Element
}

type entry[K, V any] struct {
	key   K
	value V
}

// New returns a cache for at most limit entries. It calls removed with each value that it drops or replaces.
func New[K comparable, V any](limit int, removed func(V)) *Cache[K, V] {
	return &Cache[K, V]{limit: limit, removed: removed, byKey: map[K]*list.Element{}}
}

// Get returns the value of a key, and counts that as a use.
func (c *Cache[K, V]) Get(key K) (value V, ok bool) {
	e, ok := c.byKey[key]
	if !ok {
		return value, false
	}
	c.order.MoveToBack(e)
	return e.Value.(entry[K, V]).value, true
}

// Add sets the value of a key.
func (c *Cache[K, V]) Add(key K, value V) {
	c.Remove(key)
	c.byKey[key] = c.order.PushBack(entry[K, V]{key, value})
	if c.order.Len() > c.limit {
		c.Remove(c.order.Front().Value.(entry[K, V]).key)
	}
}

// Remove drops a key, if it is there.
func (c *Cache[K, V]) Remove(key K) {
	if e, ok := c.byKey[key]; ok {
		delete(c.byKey, key)
		c.removed(c.order.Remove(e).(entry[K, V]).value)
	}
}

// Values returns all values, the least recently used first.
func (c *Cache[K, V]) Values() (values []V) {
	for e := c.order.Front(); e != nil; e = e.Next() {
		values = append(values, e.Value.(entry[K, V]).value)
	}
	return values
}

// Contains reports whether a key is there. That does not count as a use.
func (c *Cache[K, V]) Contains(key K) bool { return c.byKey[key] != nil }
