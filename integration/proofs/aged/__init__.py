"""``make aged``: what a write costs, and what stops it, after a year beside a grown database."""
