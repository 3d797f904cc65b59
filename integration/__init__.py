"""Runs the sink while its server or Spark fails, and verifies the tables with SQL. Not part of ``make test``.

- ``run``, ``test_container``: scenarios against a container; they need Docker
- ``kills``, ``kill_run``: SIGKILL runs against a server process
- ``drops``, ``drop_round``, ``drop_lanes``, ``drop_verdict``: drop, rename, truncate and alter tables under full load
- ``selftest``, ``faults``: inject faults that these tests must detect
- ``rows``: generates and verifies the test data
"""
