// Package matrixtest has the tests of harness/step/matrix that need the recorded cases or the runner. If they were in that package, they would
// make go test compile the runner a second time.
package matrixtest
