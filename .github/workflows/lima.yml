# The Lima suite on real VMs: Linux, because its runners have KVM. Those with Apple's processors are VMs themselves and have no virtualisation.
name: lima
on:
  workflow_call:
    inputs:
      scenarios:
        description: names, with commas
        type: string
        required: true
      duration:
        description: seconds of chaos
        type: number
        required: true
permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    # Its C library is older than that of the VMs.
    container: swift:6.3-bookworm
    timeout-minutes: 120
    steps:
    - uses: actions/checkout@v7
    - run: apt-get update && apt-get install -y --no-install-recommends make && git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - uses: ./.github/actions/cache-build
      with:
        directory: .build-optimized
    - run: make build
    - uses: actions/upload-artifact@v7
      with:
        name: warren
        path: bin/warren

  lima:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
    - uses: actions/checkout@v7
    - uses: actions/download-artifact@v8
      with:
        name: warren
        path: bin
    - run: chmod +x bin/warren
    - name: KVM
      # The rule alone comes too late now and then.
      run: |
        echo 'KERNEL=="kvm", GROUP="kvm", MODE="0666", OPTIONS+="static_node=kvm"' | sudo tee /etc/udev/rules.d/99-kvm.rules
        sudo udevadm control --reload-rules
        sudo udevadm trigger --name-match=kvm
        sudo udevadm settle
        test -w /dev/kvm
    - name: QEMU, and what checks the template
      run: |
        sudo apt-get update
        sudo apt-get install -y --no-install-recommends qemu-system-x86 qemu-utils ovmf python3-jsonschema python3-yaml
    - uses: lima-vm/lima-actions/setup@v1
    - uses: actions/cache@v6
      with:
        path: ~/.cache/lima
        key: lima-${{ hashFiles('test/lima/warren.yaml') }}
    - run: test/lima/check-template
    - run: test/lima/standin/conformance.sh
    - name: the VMs
      run: test/lima/setup.sh --cpus 1 --memory 1.5
    - name: the scenarios
      run: test/lima/test-e2e.sh --skip-setup --report report --only '${{ inputs.scenarios }}' --duration '${{ inputs.duration }}' --seed '${{ github.run_number }}'
    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v7
      with:
        name: lima-report
        path: |
          report
          ~/.lima/*/ha.stderr.log
          ~/.lima/*/serial*.log
        include-hidden-files: true
        if-no-files-found: ignore
