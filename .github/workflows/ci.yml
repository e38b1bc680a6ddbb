name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      full:
        description: Run every test instead of those of `make test-ci`
        type: boolean
        default: false
  # Runs every test, and finds new advisories.
  schedule:
    - cron: "17 3 * * *"

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      all: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "parts=$(ops/bin/test-suite.sh --print-parts | jq --raw-input --compact-output 'split(" ")')" >>"$GITHUB_OUTPUT"

  test:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON((inputs.full || github.event_name == 'schedule') && needs.parts.outputs.all || '["ci"]') }}
    runs-on: ubuntu-24.04
    # Without a cache, a part also builds the previous release, and a failed run saves none.
    timeout-minutes: 120
    # The tests create network namespaces and mount file systems. An overlay cannot store its changes
    # on the container's own overlay, so /tmp is a volume.
    container:
      image: rust:1.100-trixie
      options: --privileged --init --volume /tmp
    env:
      RAFTPOOL_CACHE: /cache/raftpool
      PART: ${{ matrix.part }}
      SUITE: ${{ (inputs.full || github.event_name == 'schedule') && 'test-full' || 'test-ci' }}
      # Only the other parts build the previous release.
      CACHE_NAME: ${{ matrix.part == 'ci' && 'ci' || 'full' }}
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build the previous release.
          fetch-depth: 0
          persist-credentials: false
      - name: Prepare git and Rust
        id: rust
        run: |
          git config --global --add safe.directory '*'
          rustup component add clippy rustfmt
          echo "version=$(rustc --version | cut -d' ' -f2)" >>"$GITHUB_OUTPUT"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v4
        with:
          path: |
            /cache/raftpool/rocksdb-*
            /cache/raftpool/previous-*
            /usr/local/cargo/registry
          key: ${{ env.CACHE_NAME }}/${{ hashFiles('Cargo.lock', 'tests/*-release*') }}
          restore-keys: ${{ env.CACHE_NAME }}/
      # No older cache is restored, because cargo never deletes the versions that it has replaced.
      - name: Cache the compiled dependencies
        uses: actions/cache@v4
        with:
          path: /cache/raftpool/target/debug
          key: dependencies/${{ steps.rust.outputs.version }}/${{ hashFiles('Cargo.lock', 'Cargo.toml', '.cargo/config.toml') }}
      - run: .ci/run "$SUITE"
      - name: Keep the project's own crates out of the cache
        run: cargo clean --locked --workspace

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: "1.100"
          command: check advisories

  dockerfile:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker run --rm --interactive hadolint/hadolint:v2.12.0 <docker/Dockerfile

  # This is a release build without a cache, so it runs only at night and for a release.
  image:
    if: inputs.full || github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build --file docker/Dockerfile --build-arg RAFTPOOL_REVISION="$GITHUB_SHA" --tag raftpool .
      - run: docker run --rm raftpool --version
