name: Package
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  package:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: .ci/package
        env:
          KV_TAG: ${{ github.ref_name }}
      - uses: actions/upload-artifact@v7
        with:
          name: kvstore-${{ github.ref_name }}
          path: artifacts/dist
