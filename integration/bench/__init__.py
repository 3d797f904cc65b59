"""``make bench``: the sink and ``Sender`` side by side with the floor, QuestDB's clients and JDBC.

To add a figure, give it a row in :mod:`bars` and a function in :data:`run.CASES` that returns its comparison.
"""
