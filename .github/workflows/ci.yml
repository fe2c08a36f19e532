# Runs the gate for each push to main and for each pull request.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: node:26-bookworm
      # The lab boots hosts with systemd-nspawn. It needs namespaces, and a folder that is not on an overlay.
      options: --privileged --init --volume /var/tmp
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .ci/run
