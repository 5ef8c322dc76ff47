# On each push: the gate (docs/testing/gate.md), the Lima suite on real VMs, and coverage.
name: ci
on:
  push:
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # The tests make namespaces and overlay mounts, which cannot be stacked on the container's own overlay.
      options: --privileged --volume /tmp
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@v7
      with:
        fetch-depth: 0
    - run: apt-get update && apt-get install -y --no-install-recommends make bzip2
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - uses: ./.github/actions/cache-build
      with:
        directory: .build
    - run: .ci/run
    - if: ${{ failure() }}
      uses: actions/upload-artifact@v7
      with:
        name: test-logs
        path: .build/logs
        include-hidden-files: true

  lima:
    uses: ./.github/workflows/lima.yml
    with:
      scenarios: cluster,failover,partition,load,rolling
      duration: 60

  coverage:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # As in the job "test": overlay mounts need a /tmp that is not on the container's own overlay.
      options: --privileged --volume /tmp
    timeout-minutes: 150
    steps:
    - uses: actions/checkout@v7
    - run: apt-get update && apt-get install -y --no-install-recommends make bzip2
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - uses: ./.github/actions/cache-build
      with:
        directory: .build/coverage/build
    - run: make coverage
    - run: tail -1 .build/coverage/summary.txt >>"$GITHUB_STEP_SUMMARY"
    - uses: actions/upload-artifact@v7
      with:
        name: coverage
        path: |
          .build/coverage/lcov.info
          .build/coverage/summary.txt
        include-hidden-files: true
