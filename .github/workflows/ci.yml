name: ci

on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      sixth:
        description: Which rotating tests to run
        type: choice
        options: [all, "1", "2", "3", "4", "5", "6"]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    uses: ./.github/workflows/script.yml
    with:
      command: SLOTDIFF_TEST_SIXTH=${{ inputs.sixth }} .ci/run # empty, unless a person starts the workflow
