name: Set up
description: Adds to Go's Debian image what "make ci", "make ci-full" and "make release" do not install themselves.
runs:
  using: composite
  steps:
    - run: make ci-setup
      shell: bash
    - uses: actions/setup-node@v4
      with:
        node-version: 22
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
