# Not run on GitHub. actionlint finds nothing in it.
# What takes longer than a pull request should wait for.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # All three tiers, and each proof on the test server.
  proof:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        target: [test-all, conformance, integration, kills, drops, fit, combinations, plans, appends, reruns, reads, far, aged, ui, interop, hostile, torture, mistakes, selftest, simulate, audit, docs,
          drops QUESTDB_SF_TESTSERVER_LIKE=10.0]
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
      - run: make ${{ matrix.target }}

  # These create network namespaces or start cluster managers.
  as-root:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        target: [soak, proofs]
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
      - run: make ${{ matrix.target }}
        shell: sudo --preserve-env bash -e {0}

  # The newest released QuestDB, in place of the test server.
  released-questdb:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    env:
      SERVER: real
      QUESTDB_IMAGE: questdb/questdb:latest
      QUESTDB_SF_TESTSERVER_LIKE: "10.2"
    strategy:
      fail-fast: false
      matrix:
        target: [conformance, integration, drops, fit, reads, crowd, far]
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
      - run: make docker-pull
      - run: make ${{ matrix.target }}

  # What a user runs first: the installed package, without Spark, against QuestDB's image with its own defaults.
  verify:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    services:
      questdb:
        image: questdb/questdb:latest
        ports: ["9000:9000"]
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
        run: python -m pip install .
      - name: Wait for QuestDB
        run: curl --fail --silent --retry 30 --retry-delay 2 --retry-all-errors http://127.0.0.1:9000/ping
      - name: Verify it
        run: questdb-sf verify 127.0.0.1:9000 --json
