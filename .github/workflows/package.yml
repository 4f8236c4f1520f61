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
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: .ci/package
        env:
          KV_TAG: ${{ github.ref_name }}
      - uses: actions/upload-artifact@v4
        with:
          name: kvstore-${{ github.ref_name }}
          path: artifacts/dist
