"""``make combinations``: the usual job, in every pair of its forms."""
