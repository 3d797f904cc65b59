"""The three clients behind one interface. Each sends a value in its own type for that column, if it has one."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import numpy as np

from integration.proofs.interop.rows import COLUMNS
from tests.harness.server import REPOSITORY

OURS, PYTHON, JAVA = "ours", "python", "java"
JAVA_JARS = REPOSITORY / "build/java-client"
WAIT_SECONDS = 120


class _PythonSender:
    """What this project's ``Sender`` and QuestDB's Python client have in common."""

    def __init__(self, sender: Any, forms: Mapping[str, Callable[[Any], Any]]) -> None:
        self._sender = sender.__enter__()
        self._forms = {"array": np.array, "array of arrays": np.array, **forms}
        self.flush, self.close = self._sender.flush, self._sender.close

    def row(
        self, table: str, at: int, symbol: str, plain: dict[str, Any], typed: dict[str, Any]
    ) -> None:
        columns = plain | {
            COLUMNS[kind]: self._forms[kind](value) if kind in self._forms else value
            for kind, value in typed.items()
        }
        self._sender.row(
            table, symbols={"s": symbol}, columns=columns, at=self._forms["timestamp"](at)
        )


class Ours(_PythonSender):
    def __init__(self, conf: str) -> None:
        from questdb_sf import Micros, Nanos, Sender

        super().__init__(
            Sender.from_conf(conf + "auto_flush=off;sf_min_free_bytes=0;"),
            {"timestamp": Micros, "timestamp_ns": Nanos, "long256": lambda n: f"0x{n:064x}"},
        )

    def drain(self) -> bool:
        return bool(self._sender.drain(WAIT_SECONDS))


class Python(_PythonSender):
    def __init__(self, conf: str) -> None:
        import questdb

        forms = {
            "timestamp": questdb.TimestampMicros,
            "timestamp_ns": questdb.TimestampNanos,
            "char": questdb.Char,
            "long256": questdb.Long256,
            "geohash of 6 characters": questdb.Geohash.from_string,
        }
        super().__init__(questdb.Sender.from_conf(conf + "auto_flush=off;"), forms)

    def drain(self) -> bool:
        return bool(self._sender.await_acked_fsn(self._sender.published_fsn(), WAIT_SECONDS * 1000))


def _words(number: int, count: int) -> list[int]:
    """Splits a number into Java's signed longs, the lowest first."""
    return list(np.frombuffer(number.to_bytes(8 * count, "little"), "<i8").tolist())


class Java:
    """QuestDB's Java client, in a JVM inside this process."""

    def __init__(self, conf: str) -> None:
        import jpype

        if not jpype.isJVMStarted():
            if not (jars := [str(jar) for jar in JAVA_JARS.glob("*.jar")]):
                raise FileNotFoundError(f"{JAVA_JARS} has no jar: run `make build`")
            jpype.startJVM("--enable-native-access=ALL-UNNAMED", "-XX:+UseSerialGC", classpath=jars)
        java = jpype.JClass
        # Over WebSocket, this client rejects auto_flush=off.
        to = java("io.questdb.client.Sender").fromConfig(conf + "auto_flush_interval=3600000;")
        self._sender, self.flush, self.close = to, to.flush, to.close
        self._unit = unit = java("java.time.temporal.ChronoUnit")

        def decimal(bits: int) -> Callable[[str, Any], Any]:
            wrap = java(f"io.questdb.client.std.Decimal{bits}").fromBigDecimal
            big = java("java.math.BigDecimal")
            return lambda name, value: to.decimalColumn(name, wrap(big(str(value))))

        def array(name: str, value: Any) -> None:
            to.doubleArray(name, jpype.JArray.of(np.array(value)))

        self._setters: dict[str, Callable[[str, Any], Any]] = {
            "boolean": to.boolColumn,
            "byte": to.byteColumn,
            "short": to.shortColumn,
            "int": to.intColumn,
            "long": to.longColumn,
            "float": to.floatColumn,
            "double": to.doubleColumn,
            "ipv4": lambda name, value: to.ipv4Column(name, str(value)),
            "varchar": to.stringColumn,
            "char": to.charColumn,
            "timestamp": lambda name, value: to.timestampColumn(name, value, unit.MICROS),
            "timestamp_ns": lambda name, value: to.timestampColumn(name, value, unit.NANOS),
            "decimal of 18 digits": decimal(64),
            "decimal of 38 digits": decimal(128),
            "uuid": lambda name, value: to.uuidColumn(name, *_words(value.int, 2)),
            "long256": lambda name, value: to.long256Column(name, *_words(value, 4)),
            "geohash of 6 characters": to.geoHashColumn,
            "binary": to.binaryColumn,
            "array": array,
            "array of arrays": array,
        }

    def row(
        self, table: str, at: int, symbol: str, plain: dict[str, Any], typed: dict[str, Any]
    ) -> None:
        self._sender.table(table).symbol("s", symbol)
        for name, value in plain.items():
            self._setters["long" if isinstance(value, int) else "double"](name, value)
        for kind, value in typed.items():
            self._setters[kind](COLUMNS[kind], value)
        self._sender.at(at, self._unit.MICROS)

    def drain(self) -> bool:
        return bool(self._sender.drain(WAIT_SECONDS * 1000))


SENDERS: dict[str, Callable[[str], Ours | Python | Java]] = {OURS: Ours, PYTHON: Python, JAVA: Java}
