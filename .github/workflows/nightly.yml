name: Nightly
on:
  schedule:
    - cron: 17 2 * * *
  workflow_dispatch:
permissions:
  contents: read
jobs:
  explore:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # The scripts install Debian's packages, and the tests create network namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/tools
      - run: .ci/explore --minutes 120
        timeout-minutes: 160
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures
          path: artifacts/failures
  busy:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/tools
      - run: .ci/long install build busy
        timeout-minutes: 160
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: busy-failures
          path: artifacts/failures
  long:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - run: .ci/long --day "$(date -u +%u)"
        timeout-minutes: 340
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: long-failures
          path: artifacts/failures
