# A GitHub workflow that fuzzes a server every night, with a new seed, and with the corpus and the bugs of the nights before.
# It fails for a crash, a hang or a broken check that is new or back. Changed answers are the gate's business, and are only listed.
# 1. Create a private repository for the bugs, with a first commit. Its front page will list them, and you edit their records there.
# 2. Give it a deploy key with write access, and add the private key to this repository as the secret BUGS_KEY.
# 3. Copy this file to .github/workflows/, and change the marked lines.
name: redis-cluster-fuzzing

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

env:
  TARGET: "cmd:./my-server" # the server under test; see slotdiff oracle list for other forms
  ORACLE: process # Redis, outside a container for virtual time; a fork names its last release, such as "cmd:./last-release"
  SLOTDIFF_SHIPPED_CRASHES: omit # crashes that ORACLE has too stay out of the uploads; or show
  BUGS: my-org/my-server-bugs # the private repository
  DURATION: 2h
concurrency: redis-cluster-fuzzing # each night starts from the last

jobs:
  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      - name: Build the server
        run: make my-server BUILD_TLS=yes # your own build
      - name: Install slotdiff
        run: go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.9.0
      - uses: actions/cache/restore@v4
        with:
          path: corpus
          key: corpus-${{ github.run_id }}
          restore-keys: corpus-
      - uses: actions/checkout@v5
        id: bugs
        with:
          repository: ${{ env.BUGS }}
          ssh-key: ${{ secrets.BUGS_KEY }}
          path: bugs
      - name: Fuzz
        # The id of the run is new each night, and stays the same when a job is run again.
        run: |
          if [ -d corpus ]; then set -- --corpus corpus; fi
          slotdiff fuzz --new --failures-only --oracle "$ORACLE" --target "$TARGET" \
            --seed "$GITHUB_RUN_ID" --max-time "$DURATION" --bugs bugs --out results "$@"
      - name: Push the bugs
        if: ${{ always() && steps.bugs.outcome == 'success' }}
        # What people have pushed meanwhile wins. Git's output would name the bugs in this log.
        run: |
          cd bugs
          git config user.name slotdiff
          git config user.email slotdiff@localhost
          git add --all
          if git diff --cached --quiet; then exit 0; fi
          git commit --quiet --message "Fuzz $GITHUB_SHA"
          night=$(git rev-parse HEAD)
          if ! { git pull --rebase --strategy-option ours && git push; } >/dev/null 2>&1; then
            git push --quiet origin "$night:refs/heads/night-$night"
            echo "::error::The bugs could not be merged. They are on the branch night-$night of $BUGS."
            exit 1
          fi
      - name: Keep what reached something new
        if: ${{ !cancelled() }}
        run: |
          if [ -d results/latest/corpus ]; then
            slotdiff fuzz corpus merge corpus results/latest/corpus
            slotdiff fuzz corpus minimize corpus
          fi
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() && hashFiles('corpus/**') != '' }}
        with:
          path: corpus
          key: corpus-${{ github.run_id }}
      - uses: actions/upload-artifact@v6
        # A campaign that was killed has no summary, and has not removed what has shipped.
        if: ${{ !cancelled() && hashFiles('results/latest/summary.json') != '' }}
        with:
          name: findings
          path: results/latest/
