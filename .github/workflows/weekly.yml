name: Weekly

# The tests that are too slow for CI, with new random cases on each run.
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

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
        target: [test-long, test-tools, chaos, fuzz, test-servers, test-minio, test-mc, vulncheck]
    # .ci/packages names packages of this Debian release. Tests create network and mount namespaces.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --shm-size 4g
    env:
      RAPID_SEED: "0" # random; a failed test prints its seed
      DOORWARD_SEED: ${{ github.run_id }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update -q && grep -v '^#' .ci/packages | DEBIAN_FRONTEND=noninteractive xargs apt-get install -y -q --no-install-recommends
      - if: matrix.target == 'test-tools'
        name: Install the installers of e2e/tools
        run: |
          DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends bzip2 maven openjdk-17-jdk-headless
          curl -fsSL https://micro.mamba.pm/api/micromamba/linux-64/2.9.0 | tar -xj -C /usr/local bin/micromamba
          micromamba create -y -q -p /opt/node --override-channels -c conda-forge nodejs=20
          echo /opt/node/bin >>"$GITHUB_PATH"
      - run: make ${{ matrix.target }}
