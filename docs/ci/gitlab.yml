# GitLab jobs that gate a server: four run a quarter of the cases each, and a fifth merges the results.
# Add them to .gitlab-ci.yml and change the marked lines.
stages: [test, report]

variables:
  TARGET: "cmd:./my-server" # the server under test; see slotdiff oracle list for other forms
  ORACLE: process # Redis, outside a container for virtual time; a fork names its last release, such as "cmd:./last-release"
  SLOTDIFF_SHIPPED_CRASHES: omit # crashes that ORACLE has too stay out of the uploads; or show

cases:
  stage: test
  image: golang:latest
  parallel: 4
  timeout: 30m
  script:
    - make my-server BUILD_TLS=yes # your own build
    - go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.12.0
    - slotdiff run --new --oracle "$ORACLE" --target "$TARGET" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --max-time 20m --out "shards/$CI_NODE_INDEX"
  artifacts:
    when: always
    paths: [shards/]

result:
  stage: report
  image: golang:latest
  when: always
  script:
    - go install github.com/slotdiff/slotdiff/cmd/slotdiff@v0.12.0
    - slotdiff merge --new shards --junit junit.xml --out result
  artifacts:
    when: always
    paths: [result/]
    reports:
      junit: junit.xml
