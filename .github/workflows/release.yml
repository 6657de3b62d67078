# A tag such as `v0.2.0` makes a release with the packages of `.ci/package`, and a tarball for macOS.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
defaults:
  run:
    # This sets `pipefail`.
    shell: bash
jobs:
  long-tests:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with:
          # The age of a result is counted in commits.
          fetch-depth: 0
      - name: Check that no long test is overdue
        run: .ci/long overdue

  linux:
    needs: long-tests
    strategy:
      matrix:
        include:
          - { machine: x86_64, runner: ubuntu-24.04 }
          - { machine: aarch64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag is the version
        run: grep -qx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Install tools
        run: |
          rustup update stable
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends binutils gcc python3-venv rpm
      - name: Build
        run: .ci/package ${{ matrix.machine }}
      - name: Try each package
        run: |
          try() { docker run --rm -v "$PWD:/suil:ro" "$1" /suil/.ci/try-package "/suil/$2"; }
          try debian:11 target/package/*.deb
          try debian:11 target/package/*.tar.gz
          try rockylinux:8 target/package/*.rpm
      - uses: actions/upload-artifact@v4
        with:
          name: linux-${{ matrix.machine }}
          path: target/package/suil*
          if-no-files-found: error

  macos:
    needs: linux
    runs-on: macos-15
    steps:
      - uses: actions/checkout@v4
      - name: Build
        run: |
          rustup update stable
          cargo build --locked --release --bin suil
      - name: Try commands that need no node
        run: |
          target/release/suil config --workspace data-example --role demo
          target/release/suil test nginx --workspace data-example
      - uses: actions/download-artifact@v4
        with:
          name: linux-aarch64
          path: target/linux
      - name: Pack it with the manual, the completions and the examples of the Linux tarball
        run: |
          tree=suil-${GITHUB_REF_NAME#v}
          tar -xzf "target/linux/$tree-linux-aarch64.tar.gz"
          install target/release/suil "$tree/bin/suil"
          .ci/licences aarch64-apple-darwin | gzip -9n >"$tree/share/doc/suil/licences-of-crates.txt.gz"
          tar -czf "$tree-macos-aarch64.tar.gz" "$tree"
      - uses: actions/upload-artifact@v4
        with:
          name: macos-aarch64
          path: suil-*.tar.gz
          if-no-files-found: error

  release:
    needs: [linux, macos]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - name: Release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum suil* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes suil* SHA256SUMS
