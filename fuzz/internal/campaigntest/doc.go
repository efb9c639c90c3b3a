// Package campaigntest has the tests of fuzz/campaign that use only its exported names. Some import fuzzers, which go test would compile a second
// time if they stood beside that package's own tests.
package campaigntest
