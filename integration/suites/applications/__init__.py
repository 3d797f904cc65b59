"""Tests that start Spark applications of their own, or run for hundreds of micro-batches."""
