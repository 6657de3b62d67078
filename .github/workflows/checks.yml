# Runs the checks of `.ci/run`. The fleet is left out: it needs a Debian host with its own control groups.
name: checks
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: checks-${{ github.ref }}
  cancel-in-progress: true
jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: rust:1.95-bookworm
      # Tests mount in namespaces of their own, and need a first process that reaps orphans.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: hashicorp/setup-terraform@v3
        with:
          terraform_version: 1.11.4
          terraform_wrapper: false
      - uses: opentofu/setup-opentofu@v1
        with:
          tofu_wrapper: false
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/suil-target
            /usr/local/cargo/bin/cargo-deny
            /usr/local/cargo/registry
          key: checks-${{ hashFiles('Cargo.lock', '.github/workflows/checks.yml') }}
      - run: |
          chown -R root: .
          rustup component add clippy rustfmt
          .ci/run --no-fleet
