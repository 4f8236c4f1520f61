name: Tools
description: Installs the .NET SDK and micromamba in a Debian container.
runs:
  using: composite
  steps:
    - run: .ci/prepare
      shell: bash
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
