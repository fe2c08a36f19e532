# Builds the executables and packages for a version tag, and keeps them as an artifact of the run.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    # This image has dpkg-deb and rpmbuild.
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run release
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release/
          if-no-files-found: error
