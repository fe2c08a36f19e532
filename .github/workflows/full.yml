# Runs every job of .ci/full, each on its own runner: once a week, and on request.
name: Full tests

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          jobs=$(.ci/full --list | cut -f1 | jq --raw-input --null-input --compact-output '[inputs]')
          echo "jobs=$jobs" >> "$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.job }}
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    container:
      image: node:26-bookworm
      # The lab boots hosts with systemd-nspawn. It needs namespaces, and a folder that is not on an overlay.
      options: --privileged --init --volume /var/tmp
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - if: matrix.job == 'openssh'
        uses: mamba-org/setup-micromamba@v2
      - if: matrix.job == 'mutation'
        uses: actions/cache@v5
        with:
          path: ~/.cache/plasmatop-mutation.json
          key: mutation-${{ github.run_id }}
          restore-keys: mutation-
      - run: .ci/full "$JOB"
        env:
          JOB: ${{ matrix.job }}
