"""``make fit``: every pair of source type and column type, through every way in."""
