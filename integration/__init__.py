"""The slow and the nightly tests, and the long proofs. ``tools/run_tests.py`` names the folders that are in no tier.

Each folder with a ``proof`` module is a long proof with a ``make`` target of its own. ``proofs`` has what they share.
"""
