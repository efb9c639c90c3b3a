// Package suitetest has the tests of harness/suite that run cases through the runner. Beside that package's own tests, they would make go test
// compile the runner a second time.
package suitetest
