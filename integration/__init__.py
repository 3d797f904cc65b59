"""What needs more than the one Spark session and server of ``tests``.

- ``suites``: the pytest tests of the slow and the nightly tier
- ``proofs``: the long programs that have ``make`` targets of their own
- ``bench``: ``make bench``
"""
