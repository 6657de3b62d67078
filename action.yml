name: Install suil
description: Downloads the tarball of a release for Linux, checks its digest, and adds suil to PATH.
inputs:
  url:
    description: The address of the tarball, which ends like suil-VERSION-linux-x86_64.tar.gz.
    required: true
  sha256:
    description: Its digest, from the file SHA256SUMS of the release.
    required: true
runs:
  using: composite
  steps:
    - shell: bash
      # Inputs reach the shell only through `env`, so that it does not run them.
      env:
        URL: ${{ inputs.url }}
        SHA256: ${{ inputs.sha256 }}
      run: |
        fail() {
          echo "::error::$1"
          exit 1
        }
        # GitHub does not enforce `required`, and a variable that is not set is empty.
        [ -n "$URL" ] || fail "the input url is empty: set it to the address of suil's tarball"
        [[ $SHA256 =~ ^[0-9a-fA-F]{64}$ ]] || fail "the input sha256 must have 64 hex digits: copy them from SHA256SUMS of the release"
        folder=$(mktemp -d "$RUNNER_TEMP/suil.XXXXXX")
        curl --fail --silent --show-error --location --retry 3 --output "$folder/suil.tar.gz" --url "$URL" ||
          fail "suil cannot be downloaded: check the input url"
        found=$(sha256sum <"$folder/suil.tar.gz" | cut -d ' ' -f 1)
        [ "$found" = "${SHA256,,}" ] || fail "the download has the digest $found, expected $SHA256"
        tar -xzf "$folder/suil.tar.gz" -C "$folder" --strip-components 1
        rm "$folder/suil.tar.gz"
        "$folder/bin/suil" --version || fail "this suil does not run here: use the tarball for Linux on $(uname -m)"
        echo "$folder/bin" >>"$GITHUB_PATH"
