"""Tests that start neither a server nor a JVM."""
