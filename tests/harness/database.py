"""SQL over HTTP, and assertions on tables that wait until nothing is on its way to them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import requests

from tests.harness.waiting import PATIENCE_SECONDS, eventually


class QuestDb:
    """Any QuestDB, by default on 127.0.0.1.

    A row that was written is not yet acknowledged, and one that was acknowledged is not yet visible. So check a table
    with :meth:`assert_rows` or :meth:`assert_count`, which wait for both.
    """

    host = "127.0.0.1"
    port: int
    await_acknowledged: Callable[[], None] = staticmethod(lambda: None)
    """Waits for the test's writers. The fixtures set it for Spark's queries; a ``Sender`` has ``drain``."""

    @property
    def addr(self) -> str:
        """host:port for the ``addr`` option."""
        return f"{self.host}:{self.port}"

    @property
    def http(self) -> str:
        """The base URL of the HTTP API."""
        return f"http://{self.addr}"

    def _request(self, method: str, path: str, seconds: float, **what: Any) -> requests.Response:
        """Sends a request to the HTTP API."""
        with requests.Session() as session:
            session.trust_env = False  # Looking for a proxy costs more than the request.
            return session.request(method, self.http + path, timeout=seconds, **what)

    def sql(self, query: str) -> list[list[Any]]:
        """Runs a statement and returns its rows, if any."""
        answer = self._request("GET", "/exec", 60, params={"query": query})
        body = answer.json()
        if "error" in body:
            raise RuntimeError(f"{body['error']} in: {query}")
        return list(body.get("dataset", []))

    def version(self) -> str:
        """Returns the version that the server reports."""
        said = str(self.sql("SELECT build()")[0][0])
        found = re.search(r"QuestDB ([^\s,]+)", said)
        return found.group(1) if found else said

    def acknowledges_discarded_rows(self) -> bool:
        """Whether it is the release that loses a connection's next frame after ``DROP TABLE``."""
        return self.version() == "10.0.0"

    def count(self, table: str) -> int:
        """Returns the number of visible rows in a table, or 0 if it does not exist."""
        try:
            return int(self.sql(f"SELECT count() FROM '{table}'")[0][0])
        except RuntimeError as error:
            if "does not exist" in str(error):
                return 0
            raise

    def untouched(self, table: str) -> bool:
        """Whether the server received nothing for a table. This default only checks that the table is empty."""
        return self.settled_count(table) == 0

    def await_count(self, table: str, rows: int, seconds: float = PATIENCE_SECONDS) -> None:
        """Waits until at least ``rows`` rows are visible. More may be on their way."""
        try:
            eventually("rows", lambda: self.count(table) >= rows, seconds)
        except AssertionError:
            seen = self.count(table)
            raise AssertionError(f"table '{table}' has {seen} of {rows} rows") from None

    def await_applied(self, table: str, seconds: float = PATIENCE_SECONDS) -> None:
        """Waits until all acknowledged rows of a table are visible. Raises if the table is suspended."""
        query = (
            f"SELECT suspended, writerTxn, sequencerTxn FROM wal_tables() WHERE name = '{table}'"
        )

        def applied() -> bool:
            for suspended, visible, committed in self.sql(query):
                if visible != committed:
                    if suspended:
                        raise RuntimeError(
                            f"table '{table}' is suspended at {visible} of {committed} transactions"
                        )
                    return False
            return True

        eventually(f"table '{table}' applies its log", applied, seconds, pause=0.005)

    def settle(self, table: str) -> None:
        """Waits until all rows that were written to a table are acknowledged and visible."""
        self.await_acknowledged()
        self.await_applied(table)

    def settled_count(self, table: str) -> int:
        """Returns the number of rows after :meth:`settle`."""
        self.settle(table)
        return self.count(table)

    def assert_count(self, table: str, rows: int) -> None:
        """Asserts that a table ends up with exactly ``rows`` rows, so late duplicates fail too."""
        self.await_count(table, rows)
        found = self.settled_count(table)
        assert found == rows, f"table '{table}' has {found} rows, not {rows}"

    def assert_rows(self, table: str, columns: str, expected: Iterable[Sequence[Any]]) -> None:
        """Asserts that a table ends up with exactly these values of ``columns``, in the order of its timestamp."""
        rows = [list(row) for row in expected]
        self.await_count(table, len(rows))
        self.settle(table)
        assert self.sql(f"SELECT {columns} FROM '{table}'") == rows
