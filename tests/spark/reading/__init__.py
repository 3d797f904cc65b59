"""Reads: planning, pushdown and types."""
