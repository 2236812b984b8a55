name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by release.yml

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make test

  windows:
    runs-on: windows-latest
    timeout-minutes: 20
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go build ./cmd/doorward
      - run: go test ./cmd/doorward/login

  test-all:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/packages names packages of this Debian release. Tests create network and mount namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --shm-size 4g
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # the upgrade tests build the previous release
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make vulncheck
