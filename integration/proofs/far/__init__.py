"""``make far``: what is stored, and what it costs, when the server is a region away."""
