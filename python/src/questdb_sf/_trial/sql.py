"""SQL over HTTP, for a server on this machine that asks for no login."""

from __future__ import annotations

import http.client
import json
from contextlib import closing
from typing import Any
from urllib.parse import urlencode

from questdb_sf.errors import DataError, DeliveryError, ErrorCode, TableError


def query(addr: str, statement: str, seconds: float = 60) -> list[tuple[Any, ...]]:
    """Runs a statement, and returns its rows with the values that QuestDB's JSON gives them."""
    try:
        with closing(http.client.HTTPConnection(addr, timeout=seconds)) as connection:
            connection.request("GET", f"/exec?{urlencode({'query': statement})}")
            answer = json.load(connection.getresponse())
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise DeliveryError(
            ErrorCode.CONNECT_FAILED,
            f"the server at {addr} does not answer SQL ({error}); if you stopped or killed it, call start() first",
        ) from None
    if "error" in answer:
        problem = f"{answer['error']}, in: {statement}"
        if answer["error"].startswith("table does not exist"):
            raise TableError(ErrorCode.TABLE_MISSING, problem)
        raise DeliveryError(ErrorCode.QUERY_FAILED, problem)
    for column in answer.get("columns", ()):
        if column["type"] == "BINARY":  # the JSON has [] for every value
            raise DataError(
                ErrorCode.TYPE_UNSUPPORTED,
                f"column '{column['name']}' is BINARY, which QuestDB does not send as JSON; "
                "select the other columns, or read the table with Spark",
            )
    return [tuple(row) for row in answer.get("dataset", ())]
