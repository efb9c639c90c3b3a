# A GitHub workflow that gates a server: four jobs run a quarter of the cases each, and a fifth merges the results.
# Copy it to .github/workflows/ and change the marked lines.
name: redis-cluster-conformance

on:
  push:
    branches: [main] # your own
  pull_request:
    paths: ["src/**", Makefile, ".github/workflows/**"] # your sources; other pull requests are skipped
  merge_group:

env:
  TARGET: "cmd:./my-server" # the server under test; see slotdiff oracle list for other forms
  ORACLE: process # Redis, outside a container for virtual time; a fork names its last release, such as "cmd:./last-release"
  SLOTDIFF_SHIPPED_CRASHES: omit # crashes that ORACLE has too stay out of the uploads; or show

jobs:
  cases:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      - name: Build the server
        run: make my-server BUILD_TLS=yes # your own build
      - name: Install slotdiff
        run: go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.12.0
      - name: Run a quarter of the cases
        run: slotdiff run --new --oracle "$ORACLE" --target "$TARGET" --shard ${{ matrix.shard }}/4 --max-time 20m --out results
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: shard-${{ matrix.shard }}
          path: results

  result:
    runs-on: ubuntu-latest
    needs: cases
    if: ${{ always() }} # GitHub counts a required job that was skipped as passed
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      - name: Install slotdiff
        run: go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.12.0
      - uses: actions/download-artifact@v7
        with:
          pattern: shard-*
          path: shards
      - name: Merge the shards
        run: slotdiff merge --new shards --format github --junit junit.xml --out result
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: result
          path: |
            result
            junit.xml
