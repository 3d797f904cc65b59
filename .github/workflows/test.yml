# Not run on GitHub. actionlint finds nothing in it.
# Each job but `install` calls targets of the Makefile only, so that it does what a developer does.
# Java 17 and Python 3.11 are for the older Sparks.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Linters, JUnit and pytest of the fast tier.
  fast:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            17
            25
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.11
            3.14
      - run: make test

  # The slow tier.
  slow:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: [junit-server, java-lint, pytest-4.3, pytest-python, pytest-tables, pytest-3.5, junit-integration, pytest-integration, samples, pytest-jobs]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            17
            25
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.11
            3.14
      - run: make test ARGS=${{ matrix.part }}

  # One jar on every Spark: 100,000 rows of every type by batch and by stream.
  versions:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            17
            25
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.11
            3.14
      - run: make test-versions

  # The README's install, then what a developer does with the package. Windows has no make.
  install:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest, ubuntu-24.04-arm]
    env:
      SPARK_LOCAL_IP: 127.0.0.1
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - name: Install from source
        run: python -m pip install ".[spark,sender]" pytest
      - name: Use the installed package
        run: python integration/proofs/platforms/laptop.py

  # The scripts on Bash 3.2, and the slots on macOS's locks and file system.
  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            17
            25
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.11
            3.14
      - run: make test
      - run: make test ARGS="junit-server java-lint pytest-4.3 pytest-python pytest-tables"

  # Only real cores put the concurrent tests under ARM's memory order.
  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            17
            25
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.11
            3.14
      - run: make test ARGS=junit
      - run: make platforms ARGS="--only arm"
