"""Tests of everything that talks to a server. The same suite runs against the test server and a real QuestDB.

- ``kinds``: every column type with its edge values
- ``ways``: writes those values through each API (rows, Arrow, Spark)
- ``events``: table changes and their SQL checks
- ``writers``: writes at full rate during those changes
- ``wire``, ``connection``: a QWP encoder and client, independent of the engine under test
- ``matrix.tsv``: a real server's recorded behaviour for every pair of wire type and column type
"""
