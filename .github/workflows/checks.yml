# Runs `.ci/run` for each change, and every part of `.ci/long` each night.
name: checks
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: checks-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  choose:
    runs-on: ubuntu-24.04
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          case $GITHUB_EVENT_NAME in
          schedule | workflow_dispatch) .ci/long --list | sed 's|^|.ci/long |' ;;
          *) echo .ci/run ;;
          esac | jq --raw-input --null-input --raw-output '"commands=\([inputs])"' >>"$GITHUB_OUTPUT"

  checks:
    needs: choose
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.choose.outputs.commands) }}
    runs-on: ubuntu-24.04
    # `arm64` makes a release build. A test compares these limits with the times in `.ci/passed`.
    timeout-minutes: ${{ endsWith(matrix.command, ' arm64') && 300 || 90 }}
    container:
      image: rust:1.100-bookworm
      # The nodes of the fleet are containers with control groups of their own. Tests need a first process that reaps orphans.
      options: --init --privileged --cgroupns=host
      # A node is an overlay, which cannot lie on the overlay of this container.
      volumes: ['var-tmp:/var/tmp']
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # `.ci/long overdue` counts commits.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # A cache of all parts would pass GitHub's limit, so only `.ci/run` has one.
      - if: matrix.command == '.ci/run'
        uses: actions/cache@v4
        with:
          path: |
            ~/.cache/suil-target
            /usr/local/cargo/registry
          key: checks-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.github/workflows/checks.yml') }}
      - env:
          COMMAND: ${{ matrix.command }}
        run: |
          chown -R root: .
          rustup component add clippy rustfmt
          $COMMAND
