name: nightly

on:
  schedule:
    - cron: "41 1 * * *"
  workflow_dispatch:

jobs:
  nightly:
    runs-on: ubuntu-latest
    container: golang:1.26-bookworm
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        part: [tests, registry 1/4, registry 2/4, registry 3/4, registry 4/4]
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD" && .ci/nightly ${{ matrix.part }}
