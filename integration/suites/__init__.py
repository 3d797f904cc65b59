"""The pytest tests of the slow and the nightly tier."""
