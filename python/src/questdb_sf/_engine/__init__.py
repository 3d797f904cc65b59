"""Finds the engine, and runs its commands in JVMs of their own."""
