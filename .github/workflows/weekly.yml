name: Weekly

# The tests that are too slow for CI, with new random cases on each run.
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
  workflow_call: # by release.yml

permissions:
  contents: read

jobs:
  long:
    name: ${{ matrix.target }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        target:
          - test-long SUITE=chaos
          - test-long SUITE=clients
          - test-long SUITE=console
          - test-long SUITE=deploy
          - test-long SUITE=files
          - test-long SUITE=fleet
          - test-long SUITE=nfs
          - test-long SUITE=race ALL=1
          - test-long SUITE=random
          - test-long SUITE=servers
          - test-long SUITE=site
          - test-long SUITE=speed
          - test-tools
          - lint
          - fuzz
          - vulncheck
    # .ci/packages names packages of this Debian release. Tests create network and mount namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --shm-size 4g
    env:
      DOORWARD_REQUIRE_CLIENTS: "1" # a missing program is a failure, not a skip
      RAPID_SEED: "0" # random; a failed test prints its seed
      DOORWARD_SEED: ${{ github.run_id }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # the upgrade tests build the previous release
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/install all
      - if: matrix.target == 'test-tools' || matrix.target == 'test-long SUITE=servers' || matrix.target == 'test-long SUITE=clients'
        name: Install micromamba, Maven, Java and Node.js
        run: |
          DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends bzip2 maven
          curl -fsSL https://micro.mamba.pm/api/micromamba/linux-64/2.9.0 | tar -xj -C /usr/local bin/micromamba
          micromamba create -y -q -p /opt/runtimes --override-channels -c conda-forge nodejs=26 openjdk=25
          echo /opt/runtimes/bin >>"$GITHUB_PATH"
      - run: make ${{ matrix.target }}

  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make test

  # The runner has kind, kubectl, Helm and the AWS CLI. It has cgroup v2, on which the confined cluster does not start.
  kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      matrix:
        target:
          - test-long SUITE=kubernetes
    env:
      DOORWARD_KIND: doorward
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # the upgrade test builds the previous release
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: kind create cluster --name "$DOORWARD_KIND"
      - run: make ${{ matrix.target }}
