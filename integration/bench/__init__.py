"""``make bench``: the sink and ``Sender`` side by side with the floor, the released client and JDBC.

To add a figure, give it a row in :mod:`bars` and a function in :data:`run.CASES` that returns its comparison.
"""
