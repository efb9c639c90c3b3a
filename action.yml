name: slotdiff
description: Run the conformance cases for Redis Cluster on your server and on a reference, and fail for what differs.

inputs:
  target:
    description: The server under test, such as cmd:src/valkey-server.
    required: true
  reference:
    description: The server to compare with, such as cmd:base/src/valkey-server, valkey@9.1 or recorded:any.
    required: true
  changed-since:
    description: A git revision. The summary lists the lines changed since then that did not run. The target needs a line table or coverage.
  base:
    description: The git revision of the reference, unless it was built in a checkout of its own. The swarm favors what has changed since.
  baseline:
    description: A file of accepted differences. The default is slotdiff-baseline.txt, if there is one.
  args:
    description: More arguments of slotdiff run, separated by blanks, such as --shard 1/4.
  shipped-crashes:
    description: With show, all crashes, hangs and broken invariants are published. By default, those that are not proved to be new are only counted.
    default: omit
  artifact:
    description: The name under which the evidence is uploaded. It must be unique in the workflow's run.
    default: slotdiff

outputs:
  evidence:
    description: The run directory, with summary.md, report.html, junit.xml and, with coverage, lcov.info.
    value: ${{ steps.run.outputs.evidence }}

runs:
  using: composite
  steps:
    # The action's own source is built, so the revision after the @ pins slotdiff too. A branch or a tag can move, and a local path has no
    # revision. So the cache's key is a digest of the source, and of the revision only because --version prints it.
    - name: Identify slotdiff
      id: source
      shell: bash
      env:
        REVISION: ${{ github.action_ref }}
      run: |
        cd "$GITHUB_ACTION_PATH"
        sum=$(command -v sha256sum || echo shasum -a 256)
        digest=$({ echo "$REVISION" && find -L . -name .git -prune -o -type f -exec $sum {} +; } | LC_ALL=C sort | $sum)
        platform=$(uname -sm | tr 'A-Z ' 'a-z-' | sed 's/x86_64/amd64/; s/aarch64/arm64/')
        printf '%s\n' "revision=$REVISION" "platform=$platform" "key=slotdiff-$platform-${digest%% *}" >>"$GITHUB_OUTPUT"
    - uses: actions/cache/restore@v6
      id: cache
      with:
        key: ${{ steps.source.outputs.key }}
        path: ${{ runner.temp }}/slotdiff-bin/slotdiff
    # setup-go is not used, because it changes PATH and GOTOOLCHAIN for the rest of the job.
    - name: Build slotdiff
      if: ${{ steps.cache.outputs.cache-hit != 'true' }}
      shell: bash
      env:
        REVISION: ${{ steps.source.outputs.revision }}
        PLATFORM: ${{ steps.source.outputs.platform }}
      run: |
        own=$RUNNER_TEMP/slotdiff-bin
        mkdir -p "$own" && cd "$own"
        # The job's settings and caches are for its own server.
        unset GOROOT GOOS GOARCH GOEXPERIMENT
        export GOPATH=$own/path GOMODCACHE=$own/modules GOCACHE=$own/cache GOTOOLCHAIN=auto
        export GOFLAGS="-modcacherw -buildvcs=false" GOWORK=off CGO_ENABLED=0
        export GOAMD64=v1 GOARM64=v8.0 # the next runner may have an older processor
        # Since 1.21, Go fetches the toolchain that go.mod names.
        if ! go env GOVERSION 2>/dev/null | grep -Eq 'go1\.(2[1-9]|[3-9][0-9])'; then
          version=$(sed -n 's/^go //p' "$GITHUB_ACTION_PATH/go.mod")
          curl -fsSL --retry 3 "https://go.dev/dl/go$version.$PLATFORM.tar.gz" | tar -xz
          PATH=$own/go/bin:$PATH
        fi
        go build -C "$GITHUB_ACTION_PATH" -ldflags="-X main.sourceVersion=$REVISION" -o "$own/slotdiff" ./cmd/slotdiff
        "$own/slotdiff" --version
    # The program is saved before the cases run, so that a job whose gate fails saves it too.
    - uses: actions/cache/save@v6
      if: ${{ steps.cache.outputs.cache-hit != 'true' }}
      with:
        key: ${{ steps.source.outputs.key }}
        path: ${{ runner.temp }}/slotdiff-bin/slotdiff
    - name: Run the cases
      id: run
      shell: bash
      env:
        TARGET: ${{ inputs.target }}
        REFERENCE: ${{ inputs.reference }}
        CHANGED_SINCE: ${{ inputs.changed-since }}
        BASE_REVISION: ${{ inputs.base }}
        BASELINE: ${{ inputs.baseline }}
        ARGS: ${{ inputs.args }}
        SLOTDIFF_SHIPPED_CRASHES: ${{ inputs.shipped-crashes }}
      run: |
        # GitHub does not enforce required inputs.
        : "${TARGET:?the input target is missing}" "${REFERENCE:?the input reference is missing}"
        : "${SLOTDIFF_SHIPPED_CRASHES:=omit}" # an empty input must not upload them
        out=$(mktemp -d "$RUNNER_TEMP/slotdiff.XXXXXX")
        echo "evidence=$out/latest/" >>"$GITHUB_OUTPUT"
        set -- --target "$TARGET" --oracle "$REFERENCE" --format github --out "$out"
        case $REFERENCE in recorded | recorded:*) ;; *) set -- "$@" --new ;; esac
        if [ -n "$CHANGED_SINCE" ]; then set -- "$@" --changed-since "$CHANGED_SINCE"; fi
        if [ -n "$BASE_REVISION" ]; then set -- "$@" --base "$BASE_REVISION"; fi
        if [ -z "$BASELINE" ] && [ -f slotdiff-baseline.txt ]; then BASELINE=slotdiff-baseline.txt; fi
        if [ -n "$BASELINE" ]; then set -- "$@" --baseline "$BASELINE"; fi
        set -f # patterns are for slotdiff
        "$RUNNER_TEMP/slotdiff-bin/slotdiff" run "$@" $ARGS
    - uses: actions/upload-artifact@v6
      if: ${{ !cancelled() && steps.run.outputs.evidence != '' }}
      with:
        name: ${{ inputs.artifact }}
        path: ${{ steps.run.outputs.evidence }}
