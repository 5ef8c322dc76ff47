# Nightly: the parts of "make test-all" beyond the gate, "make soak", and all Lima scenarios on real VMs with 90 minutes
# of chaos.
name: nightly
on:
  schedule:
  - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read

jobs:
  test-all:
    strategy:
      fail-fast: false
      matrix:
        include:
        - {target: test-all, parts: generated mutants faults containerd standin}
        - {target: test-all, parts: e2e compose upgrade}
        - {target: test-all, parts: release lima package clone vm}
        - {target: soak, parts: data leases chaos faults}
        - {target: soak, parts: e2e}
        - {target: soak, parts: systems}
        - {target: soak, parts: arm64}
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # The tests make namespaces and overlay mounts, which cannot be stacked on the container's own overlay.
      options: --privileged --volume /tmp --volume /var/lib
    # The scenarios of "make soak" first compile six earlier releases.
    timeout-minutes: 300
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
        save: 'false'
    - uses: ./.github/actions/cache-build
      with:
        directory: .build-optimized
        save: 'false'
    - run: make ${{ matrix.target }} PARTS='${{ matrix.parts }}'
    - if: ${{ failure() }}
      uses: actions/upload-artifact@v7
      with:
        name: test-all-logs-${{ strategy.job-index }}
        path: .build/logs
        include-hidden-files: true

  lima:
    uses: ./.github/workflows/lima.yml
    with:
      scenarios: cluster,failover,partition,chaos,load,rolling,network,bench,multi-dc
      duration: 5400
