// Package migrationtest moves data between real Redis and the bundled node by slot migration, replication and redis-cli. Meanwhile
// clients write, masters are killed, disks fill up and replicas stall. Then every key is compared with the acknowledged writes.
// The package has only tests. Most need -run or -tags slow, the longest SLOTDIFF_LONG=1, and flags scale them up:
//
//	go test -tags slow ./tests/migrationtest -run SmallKeys -v -timeout 30m -args -keys 1000000
//	go test -tags slow ./tests/migrationtest -run Ends -v -timeout 30m -args -ends 0
//	go test -tags slow ./tests/migrationtest -run Kills -v -timeout 30m -args -kills 100
//	go test -tags slow ./tests/migrationtest -run Clients -v -timeout 30m -args -rounds 20
//	go test -tags slow ./tests/migrationtest -run DamagedFiles -args -damages 400
//	go test -tags slow ./tests/migrationtest -run LargeValue -args -large 512
//	go test -tags slow ./tests/migrationtest -run '^$' -bench . -benchtime 1x
package migrationtest
