"""Helpers that run servers and Spark for the tests, the demo and the fault runs.

Nothing here is part of the product.
"""
