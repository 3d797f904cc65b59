"""``make platforms``: the product on Windows, on ARM, and on a Spark whose internals differ."""
