// Package suitetest has the tests of harness/runner/suite that run cases through the runner. If they were in that package, they would make go test compile
// the runner a second time.
package suitetest
