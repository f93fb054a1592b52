name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2]
    # The tests create network namespaces, and start a Docker engine of their own.
    container:
      image: debian:12
      options: --privileged --init --shm-size=10g --volume /var/lib/docker
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
      DOCKER_HOST: unix:///run/kumki-docker.sock
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git make xz-utils
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # one test builds the last release
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      # The part "packaging" must build with the same JDK as a release.
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - name: Allow user namespaces, which some tests create as the user postgres
        run: |
          setting=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          [ ! -e $setting ] || echo 0 >$setting
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports-${{ matrix.shard }}
          path: target/test-reports
