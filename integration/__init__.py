"""The slower proofs. ``make test-all`` runs the tests here, except ``container`` and ``conformance``.

Each folder with a ``run`` module is a long proof with a ``make`` target of its own. ``rows`` generates and verifies the
data of several of them.
"""
