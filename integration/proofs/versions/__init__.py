"""``make test-versions``: the same jar on every Spark."""
