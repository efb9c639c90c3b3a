// Package lawtest tests the four laws of the gate between two builds: identity, label, swap and independence. It has only tests.
package lawtest
