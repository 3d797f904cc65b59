"""Streams and batch writes: options, types, JSON, delivery and dead letters."""
