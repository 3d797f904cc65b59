"""Tests of everything that talks to a server. The same suite runs against the test server and a real QuestDB.

- ``events``: table changes and their SQL checks
- ``writers``: writes at full rate during those changes
- ``wire``, ``connection``: a QWP encoder and client, independent of the engine under test
- ``matrix.tsv``: a real server's recorded behaviour for every pair of wire type and column type
"""
