# A GitHub workflow that fuzzes a server every night, with a new seed, and with the corpus and the bugs of the nights before.
# Copy it to .github/workflows/, change the marked lines, and add a long random passphrase as the repository's secret BUGS_PASSPHRASE.
# Pull requests can read a public repository's caches, so the bugs are encrypted. To read them, download the artifact "bugs" and run
#   gpg --decrypt bugs.tar.gpg | tar x
name: redis-cluster-fuzzing

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

env:
  TARGET: "cmd:./my-server" # the server under test; see slotdiff oracle list for other forms
  ORACLE: auto # Redis; a fork names its last release, such as "cmd:./last-release"
  SLOTDIFF_SHIPPED_CRASHES: omit # crashes that ORACLE has too stay out of the uploads; or show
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
        run: go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.8.0
      - uses: actions/cache/restore@v4
        with:
          path: corpus
          key: corpus-${{ github.run_id }}
          restore-keys: corpus-
      - uses: actions/cache/restore@v4
        with:
          path: sealed
          key: bugs-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: bugs-
      - name: Decrypt the bugs
        id: decrypt
        shell: bash
        env:
          PASSPHRASE: ${{ secrets.BUGS_PASSPHRASE }}
        run: |
          : "${PASSPHRASE:?add the secret BUGS_PASSPHRASE}"
          mkdir -p bugs sealed
          if [ -f sealed/bugs.tar.gpg ]; then
            gpg --batch --quiet --no-symkey-cache --passphrase-fd 3 --decrypt sealed/bugs.tar.gpg 3<<<"$PASSPHRASE" | tar x
          fi
      - name: Fuzz
        # The id of the run is new each night, and stays the same when a job is run again.
        run: |
          if [ -d corpus ]; then set -- --corpus corpus; fi
          slotdiff fuzz --new --oracle "$ORACLE" --target "$TARGET" --seed "$GITHUB_RUN_ID" --max-time "$DURATION" --bugs bugs --out results "$@"
      - name: Encrypt the bugs
        id: encrypt
        if: ${{ always() && steps.decrypt.outcome == 'success' }}
        shell: bash
        env:
          PASSPHRASE: ${{ secrets.BUGS_PASSPHRASE }}
        run: tar c bugs | gpg --batch --yes --no-symkey-cache --passphrase-fd 3 --symmetric --output sealed/bugs.tar.gpg 3<<<"$PASSPHRASE"
      - uses: actions/cache/save@v4
        if: ${{ always() && steps.encrypt.outcome == 'success' }}
        with:
          path: sealed
          key: bugs-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: ${{ always() && steps.encrypt.outcome == 'success' }}
        with:
          name: bugs
          path: sealed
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
