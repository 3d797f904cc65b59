"""``make ui`` and its tests: all places that show a write's health, through outages and other situations."""
