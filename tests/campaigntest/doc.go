// Package campaigntest has the tests of fuzz/campaign that use only its exported names. Some of the tests import fuzzers, which go test would compile
// a second time if those tests were in fuzz/campaign.
package campaigntest
