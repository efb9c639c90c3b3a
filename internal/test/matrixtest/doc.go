// Package matrixtest has the tests of internal/harness/matrix that need the recorded cases or the runner. Beside that package's own tests, they
// would make go test compile the runner a second time.
package matrixtest
