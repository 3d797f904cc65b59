"""`make torture`: applies every single-file fault to slots, then reads them with the engine and the Python package.

`damage` generates the faults, `readers` wraps the two readers, and `run` classifies the results. Needs no network.
"""
