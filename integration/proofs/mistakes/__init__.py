"""``make mistakes``: common mistakes of users, and the error that each one gets."""
