name: ci

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    uses: ./.github/workflows/script.yml
    with:
      command: .ci/run
  # Lint and the API check need to run only once.
  newer-go:
    uses: ./.github/workflows/script.yml
    with:
      go: "1.27"
      command: go vet -tags slow ./... && go test -tags slow -timeout 30m ./...
