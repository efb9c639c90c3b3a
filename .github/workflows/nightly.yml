name: nightly

on:
  schedule:
    - cron: "41 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        part:
          - tests
          - repeats
          - race
          - faults
          - chains
          - fuzz node
          - fuzz redis@8.6
          - fuzz valkey@9.1
          - fuzz young
          - tls
          - control
          - mutants
          - reference redis-8.6
          - reference redis-8.0
          - reference redis-7.0
          - reference valkey-9.1
          - reference valkey-8.1
          - reference redict-7.3
          - registry 1/4
          - registry 2/4
          - registry 3/4
          - registry 4/4
    uses: ./.github/workflows/script.yml
    with:
      command: .ci/nightly ${{ matrix.part }}
