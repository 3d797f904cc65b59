"""Dead letters in an S3 bucket, through pyarrow. A store has no locks and no appends, and writes objects whole."""

from __future__ import annotations

import contextlib
import itertools
import os
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any, BinaryIO, Literal
from urllib.parse import parse_qsl, urlencode

from questdb_sf.errors import ErrorCode, SetupError, StorageError
from questdb_sf.slots import SlotUnreadable

ADVICE = "check the URI, the AWS credentials and AWS_REGION, and AWS_ENDPOINT_URL for another store than Amazon's"
_LEASE = ".replaying-"
_REQUEST_BYTES = 1 << 20
_PART_BYTES = 16 << 20
_BEAT_SECONDS = 2
_LEASE_SECONDS = 20


@dataclass(frozen=True, order=True)
class ObjectPath:
    """An object or a folder, with the methods of ``Path`` that letters need. ``str()`` gives its URI."""

    scheme: str
    key: PurePosixPath
    store: Any = field(compare=False, repr=False)
    listed_at: float = field(default=0.0, compare=False, repr=False)
    """The time of its last change by the store's clock, if it comes from :meth:`iterdir`."""

    def __str__(self) -> str:
        return f"{self.scheme}://{self.key}"

    def __truediv__(self, name: str) -> ObjectPath:
        return ObjectPath(self.scheme, self.key / name, self.store)

    @property
    def name(self) -> str:
        return self.key.name

    @property
    def stem(self) -> str:
        return self.key.stem

    @property
    def suffix(self) -> str:
        return self.key.suffix

    @property
    def parent(self) -> ObjectPath:
        return ObjectPath(self.scheme, self.key.parent, self.store)

    def with_name(self, name: str) -> ObjectPath:
        return self.parent / name

    def with_suffix(self, suffix: str) -> ObjectPath:
        return self.with_name(self.stem + suffix)

    def iterdir(self) -> Iterator[ObjectPath]:
        from pyarrow.fs import FileSelector

        try:
            found = self.store.get_file_info(FileSelector(str(self.key)))
        except OSError as error:
            raise SlotUnreadable(f"cannot list {self}: {error}; {ADVICE}") from error
        for one in found:
            if one.is_file:
                yield ObjectPath(
                    self.scheme, self.key / one.base_name, self.store, one.mtime_ns / 1e9
                )

    def exists(self) -> bool:
        return bool(self.store.get_file_info(str(self.key)).is_file)

    @contextlib.contextmanager
    def open(self, mode: Literal["rb"]) -> Iterator[BinaryIO]:
        with (
            self._attempt("read"),
            self.store.open_input_stream(
                str(self.key), compression=None, buffer_size=_REQUEST_BYTES
            ) as source,
        ):
            yield source

    def read_bytes(self) -> bytes:
        with self.open("rb") as source:
            return source.read()

    def write_bytes(self, content: bytes) -> None:
        self.upload([content])

    def upload(self, chunks: Iterable[bytes]) -> None:
        """Writes the object. If this fails, pyarrow may publish the part that it has."""
        with (
            self._attempt("write"),
            self.store.open_output_stream(str(self.key), compression=None) as target,
        ):
            for chunk in chunks:
                target.write(chunk)
                target.flush()  # or pyarrow queues parts without a limit

    def replace_with(self, chunks: Iterable[bytes]) -> None:
        """Writes the object in one step. A large one is uploaded under another name first."""
        rest, start = iter(chunks), bytearray()
        for chunk in rest:
            start += chunk
            if len(start) > _PART_BYTES:
                temporary = self.with_name(f".{self.name}.rest")
                temporary.upload(itertools.chain([bytes(start)], rest))
                with self._attempt("write"):
                    self.store.move(str(temporary.key), str(self.key))
                return
        self.write_bytes(bytes(start))

    def unlink(self) -> None:
        with contextlib.suppress(FileNotFoundError), self._attempt("delete"):
            self.store.delete_file(str(self.key))

    @contextlib.contextmanager
    def _attempt(self, verb: str) -> Iterator[None]:
        try:
            yield
        except FileNotFoundError:
            raise
        except OSError as error:
            raise SlotUnreadable(
                f"cannot {verb} {self}: {error}; check that the store answers, and that you may {verb} there"
            ) from error


def folder(uri: str) -> ObjectPath:
    """Opens ``s3://BUCKET/PATH``. The path is as Hadoop prints it, and a query has pyarrow's settings."""
    place, _, query = uri.partition("?")
    try:
        from pyarrow.fs import FileSystem
    except ImportError as error:
        raise SetupError(
            ErrorCode.PACKAGE_MISSING, f"{place} needs pyarrow: pip install 'pyarrow>=15'"
        ) from error
    scheme, _, key = place.partition("://")
    settings = dict(parse_qsl(query))
    if endpoint := os.environ.get("AWS_ENDPOINT_URL_S3") or os.environ.get("AWS_ENDPOINT_URL"):
        settings.setdefault("endpoint_override", endpoint)
    if region := os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION"):
        settings.setdefault("region", region)
    try:
        store, _ = FileSystem.from_uri(
            f"s3://{key.partition('/')[0]}?{urlencode(settings)}".rstrip("?")
        )
    except (OSError, ValueError, NotImplementedError) as error:
        raise SlotUnreadable(f"cannot open {place}: {error}; {ADVICE}") from error
    return ObjectPath(scheme, PurePosixPath(key), store)


def held(directory: object) -> StorageError:
    """The error for a second replay."""
    return StorageError(
        ErrorCode.SLOT_LOCKED,
        f"another process is replaying {directory}; nothing was sent. Wait until it has ended",
    )


@contextlib.contextmanager
def lease(directory: ObjectPath) -> Iterator[Callable[[], None]]:
    """Keeps other replays out with an object that is renewed. Yields a check that it has not lapsed.

    Each replay writes its object before it looks for others, so of two at least one gives way.
    """
    own, ended = directory / f"{_LEASE}{uuid.uuid4().hex}", threading.Event()
    _leases(directory)  # a wrong URI fails here, before anything is written
    renewed = time.time()  # this clock also runs while a laptop sleeps

    def is_valid() -> bool:
        return time.time() - renewed < _LEASE_SECONDS - _BEAT_SECONDS

    def renew() -> None:
        nonlocal renewed
        while not ended.wait(_BEAT_SECONDS) and is_valid():
            with contextlib.suppress(OSError):
                began = time.time()
                own.write_bytes(b"\n")
                renewed = began if is_valid() else renewed

    def check() -> None:
        if not is_valid():
            raise StorageError(
                ErrorCode.SLOT_LOCKED,
                f"this replay could not renew its hold on {directory}, so another may have begun; run it again",
            )

    own.write_bytes(b"\n")
    renewer = threading.Thread(target=renew, daemon=True)
    renewer.start()
    try:
        _outlast_others(own, check)
        yield check
    finally:
        ended.set()
        renewer.join()
        with contextlib.suppress(OSError):
            own.unlink()


def _leases(directory: ObjectPath) -> dict[ObjectPath, float]:
    return {one: one.listed_at for one in directory.iterdir() if one.name.startswith(_LEASE)}


def _outlast_others(own: ObjectPath, check: Callable[[], None]) -> None:
    """Waits until the leases of killed replays have lapsed. Raises if one is renewed."""
    first = now = _leases(own.parent)
    while others := (first.keys() & now.keys()) - {own}:
        check()
        for other in others:
            if now[other] != first[other]:
                raise held(own.parent)
            if now.get(own, 0) - now[other] > _LEASE_SECONDS:
                other.unlink()
        time.sleep(_BEAT_SECONDS / 2)
        now = _leases(own.parent)
