"""The proof of ``make simulate``."""
