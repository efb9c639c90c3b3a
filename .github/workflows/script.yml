# Runs a script of .ci for the other workflows.
name: script

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

jobs:
  script:
    # There is no job container: the tests need a Docker engine that shares their network and their files, and network namespaces.
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    env:
      COMMAND: ${{ inputs.command }}
      SLOTDIFF_DEBIAN_SNAPSHOT: ${{ vars.DEBIAN_SNAPSHOT }} # optional; see docs/reference/starting.md
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # .ci/api compares with the released commit, and .ci/sixth counts the commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      # Ubuntu's apt names no Debian mirror, so the one of Debian's own image is used.
      - name: Find a Debian mirror
        run: |
          mirror=$(docker run --rm debian:stable-slim sed -n 's/^URIs: http:/https:/p' /etc/apt/sources.list.d/debian.sources | head -n 1)
          echo "SLOTDIFF_DEBIAN_MIRROR=${mirror:?}" >>"$GITHUB_ENV"
      # Nothing is uploaded: the files of a run may reproduce a crash of a released server. The job summary has the public result.
      # Only root may install packages and make network namespaces. sudo would replace the PATH, which has Go.
      - name: ${{ inputs.command }}
        run: sudo --preserve-env env "PATH=$PATH" bash -c "$COMMAND"
