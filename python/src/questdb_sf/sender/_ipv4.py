"""The Arrow type of a column of IPv4 addresses."""

from __future__ import annotations

from typing import Any

import pyarrow as pa


class Ipv4Texts(pa.ExtensionType):  # type: ignore[misc]
    """Texts that were ``IPv4Address`` objects, for which Arrow has no type."""

    NAME = "questdb_sf.ipv4"

    def __init__(self) -> None:
        super().__init__(pa.string(), self.NAME)

    def __arrow_ext_serialize__(self) -> bytes:
        return b""

    @classmethod
    def __arrow_ext_deserialize__(cls, storage: Any, serialized: bytes) -> Ipv4Texts:
        return cls()
