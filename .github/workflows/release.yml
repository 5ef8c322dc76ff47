# On a version tag: packages for amd64 and arm64, attached to a draft release.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read

jobs:
  package:
    strategy:
      fail-fast: false
      matrix:
        # A release build takes up to 45 minutes on two cores. arm64 also needs its toolchain and an emulated VM.
        include:
        - {arch: amd64, minutes: 120}
        - {arch: arm64, minutes: 240}
    # arm64 is cross-built, as in "make soak PARTS=arm64", which is the only build of it that the tests try.
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # The tests make namespaces and overlay mounts, which cannot be stacked on the container's own overlay.
      options: --privileged --volume /tmp
    timeout-minutes: ${{ matrix.minutes }}
    steps:
    - uses: actions/checkout@v7
    - run: apt-get update && apt-get install -y --no-install-recommends make python3 lintian
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    # No cache: a release is compiled from its sources alone.
    - run: make package ARCH=${{ matrix.arch }}
    - name: The tag is the version
      run: test "$(dpkg-deb --field dist/*.deb Version)" = "${GITHUB_REF_NAME#v}"
    - run: lintian --fail-on error dist/*.deb
    - name: The package installs, and deploys a stack
      if: ${{ matrix.arch == 'amd64' }}
      run: |
        scripts/dependencies.sh run test
        WARREN_PACKAGE=$(realpath dist/*.deb) test/e2e/run.sh bin/warren '' installed-package
    - name: The package installs in a VM, and deploys a stack
      if: ${{ matrix.arch == 'arm64' }}
      run: WARREN_PACKAGE=$(realpath dist/*.deb) test/vm/run.sh --system debian-13-arm64 bin install
    - uses: actions/upload-artifact@v7
      with:
        name: dist-${{ matrix.arch }}
        path: dist

  publish:
    needs: package
    # A failed architecture fails the run, and the draft gets the package of the other one.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
    - uses: actions/download-artifact@v8
      with:
        path: dist
        merge-multiple: true
    # When a failed job is run again, the draft exists already.
    - run: |
        ls dist/*.deb
        if gh release view "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" >/dev/null 2>&1; then
          gh release upload "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --clobber dist/*
        else
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes 'See CHANGELOG.md.' dist/*
        fi
      env:
        GH_TOKEN: ${{ github.token }}
