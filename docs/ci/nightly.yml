# A GitHub workflow that fuzzes a server every night. It fails for a crash, a hang or a broken check that is new or back.
# 1. Create a private repository for the bugs, with a first commit. Its front page will list them, and you edit their records there.
# 2. Give it a deploy key with write access, and add the private key to this repository as the secret BUGS_KEY.
# 3. Copy this file to .github/workflows/, and change the marked lines.
name: redis-cluster-fuzzing

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

env:
  TARGET: "cmd:./my-server" # the server under test
  BUGS: my-org/my-server-bugs # the private repository
  DURATION: 2h
  SLOTDIFF_SHIPPED_CRASHES: omit # the public log only counts the bugs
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
        run: go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.12.0
      - uses: actions/checkout@v5
        id: bugs
        with:
          repository: ${{ env.BUGS }}
          ssh-key: ${{ secrets.BUGS_KEY }}
          path: bugs
      - name: Fuzz
        run: slotdiff fuzz --oracle none --target "$TARGET" --bugs bugs --seed "$GITHUB_RUN_ID" --max-time "$DURATION"
      - name: Push the bugs
        if: ${{ always() && steps.bugs.outcome == 'success' }}
        # What people have pushed meanwhile wins. Git's output would name the bugs in this log.
        run: |
          echo "[The list of bugs](https://github.com/$BUGS) is private." >>"$GITHUB_STEP_SUMMARY"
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
