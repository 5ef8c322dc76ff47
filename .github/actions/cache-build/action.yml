name: cache-build
description: >
  Restores a build directory, so that SwiftPM neither fetches nor compiles the dependencies again. Warren's own modules
  are always compiled, because the checkout gives their files new times.
inputs:
  directory:
    description: the build directory
    required: true
  save:
    description: whether this job builds all of the directory, and may save it for other jobs
    default: 'true'

runs:
  using: composite
  steps:
  # There is no fallback key, because another compiler, flag or manifest recompiles everything anyway.
  - id: key
    shell: bash
    env:
      DIRECTORY: ${{ inputs.directory }}
    run: |
      digest=$(swift --version 2>&1 | cat - Package.swift Makefile scripts/swift.sh scripts/debug-build*.sh | sha256sum)
      echo "key=$DIRECTORY-${digest%% *}" >>"$GITHUB_OUTPUT"
  - if: ${{ inputs.save == 'true' }}
    uses: actions/cache@v6
    with:
      path: ${{ inputs.directory }}
      key: ${{ steps.key.outputs.key }}
  - if: ${{ inputs.save != 'true' }}
    uses: actions/cache/restore@v6
    with:
      path: ${{ inputs.directory }}
      key: ${{ steps.key.outputs.key }}
