"""Advice for programs that were written for QuestDB's own clients. Each error keeps Python's usual type."""

from __future__ import annotations

import dis
import inspect
from collections.abc import Callable
from functools import wraps
from types import FrameType
from typing import Any, ParamSpec, TypeVar

_P = ParamSpec("_P")
_T = TypeVar("_T")

WORKING_CALL = (
    "A connect string begins with ws::, or wss:: for TLS, and names QuestDB's HTTP port. To authenticate, add the "
    "keywords username and password, or token. In place of TimestampNanos, TimestampMicros and ServerTimestamp, pass a "
    "datetime, or this package's Nanos(n), Micros(n) or SERVER_TIMESTAMP. "
    "Give each datetime a time zone. With your own address, table and values, run: "
    "from datetime import datetime, timezone; from questdb_sf import Sender; "
    'sender = Sender.from_conf("ws::addr=localhost:9000;"); '
    'sender.row("trades", symbols={"side": "buy"}, columns={"price": 3.5}, at=datetime.now(timezone.utc)); '
    "sender.drain(); sender.close()"
)
OPENING = f"Pass one connect string in place of a protocol, a host and a port. {WORKING_CALL}"
DATAFRAME = (
    "Write to one table in each call, and give QuestDB's types in types, as in: "
    'sender.dataframe(df, table_name="trades", at="ts", symbols=["side"], types={"price": "FLOAT"})'
)

_NO_BUFFER = "A sender has a buffer of its own and no transactions, so call its row() or dataframe(), and then flush()."
_NO_QUERIES = "A Sender only writes; run SQL with Spark or with QuestDB's own client."
_IMPORTS = {
    "TimestampMicros TimestampNanos ServerTimestamp ServerTimestampType": "",
    "IngressError IngressErrorCode QuestDBError QuestDBErrorCode SenderError": "",
    "Protocol TlsCa": "Give the protocol and tls_ca as text in the connect string. ",
    "Buffer SenderTransaction": f"{_NO_BUFFER} ",
    "connect QuestDB PooledSender PooledReader ingress": f"Open a Sender, which threads can share. {_NO_QUERIES} ",
    "Char DateMillis Geohash Long256": "Declare the column's type with Sender.create_table(), and pass plain values. ",
}
_METHODS = {
    "fromConfig from_config fromEnv builder": "Use Sender.from_conf() or Sender.from_env().",
    "table": "One call of row() gives the table, the values and the timestamp.",
    "establish": "A sender is open from its construction, so remove the call.",
    "new_buffer transaction": _NO_BUFFER,
    "close_drain flush_and_get_fsn await_acked_fsn": "drain() flushes, and waits for the server.",
    "query execute": _NO_QUERIES,
}


def missing_name(name: str, caller: FrameType) -> Exception:
    """The error for a name that the package lacks."""
    absent = f"module 'questdb_sf' has no attribute {name!r}"
    own = next((text for names, text in _IMPORTS.items() if name in names.split()), None)
    if own is None:
        return AttributeError(absent)
    # An import fails at its first wrong name, so the advice also covers the usual others.
    advice = f"{own}An error is a QuestDBSfError with an ErrorCode. {WORKING_CALL}"
    # "from … import" drops the text of an AttributeError, whereas hasattr() needs that type.
    if caller.f_code.co_code[caller.f_lasti] == dis.opmap["IMPORT_FROM"]:
        return ImportError(
            f"cannot import name {name!r} from 'questdb_sf'. {advice}", name="questdb_sf"
        )
    return AttributeError(f"{absent}. {advice}")


class _AbsentMethod:
    """Not a method of this class. Using it raises an AttributeError that says what to call."""

    def __init__(self, home: Any, name: str, advice: str) -> None:
        self._home, self._name, self._advice = home, name, advice

    def __get__(self, instance: object, owner: type) -> Any:
        other_bases = super(self._home, owner if instance is None else instance)
        if hasattr(other_bases, self._name):
            return getattr(other_bases, self._name)
        raise AttributeError(
            f"{owner.__name__!r} has no attribute {self._name!r}. {self._advice} {WORKING_CALL}"
        )

    def __repr__(self) -> str:
        return "<only in QuestDB's own clients>"


def _present_names(sender: object) -> list[str]:
    """A wrapper may read each attribute that ``dir()`` lists."""
    return [
        name
        for name in object.__dir__(sender)
        if not isinstance(inspect.getattr_static(sender, name, None), _AbsentMethod)
    ]


def explain_absent_methods(sender: Any) -> None:
    """Uses descriptors, because a ``__getattr__`` would slow down each attribute that ``row()`` reads."""
    for names, advice in _METHODS.items():
        for name in names.split():
            setattr(sender, name, _AbsentMethod(sender, name, advice))
    sender.__dir__ = _present_names


def on_wrong_arguments(advice: str) -> Callable[[Callable[_P, _T]], Callable[_P, _T]]:
    """Adds advice to Python's TypeError for a call that does not fit the signature."""

    def decorate(method: Callable[_P, _T]) -> Callable[_P, _T]:
        @wraps(method)
        def call(*arguments: _P.args, **keywords: _P.kwargs) -> _T:
            try:
                return method(*arguments, **keywords)
            except TypeError as error:
                has_begun = (
                    error.__traceback__ is not None and error.__traceback__.tb_next is not None
                )
                if not has_begun:
                    error.args = (f"{error}. {advice}",)
                raise

        return call

    return decorate
