"""A Kafka broker, and a topic that remembers each message it was given."""

from __future__ import annotations

import contextlib
import json
import random
import threading
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta, timezone
from pathlib import Path

from confluent_kafka import KafkaError, Message, Producer

from integration.proofs.clusters import software
from integration.proofs.clusters.machine import QUICK_JVM, Machine

PORT, PARTITIONS, TOPIC = 9092, 2, "rides"
Place = tuple[int, int]
"""A message's partition and offset."""
Ride = tuple[int, str | None, float | None]
"""Microseconds, city and fare."""

_FIRST_SECOND = 1_774_745_700
"""Five minutes before the clocks of Europe go forward."""
_WEEK_MICROS = 7 * 86_400 * 10**6
_CITIES = ("Lyon", "São Paulo", "東京", "O'Fallon", 'a "b",\n😀', "\ufffd %s \\ud83d", None)
_ZONES = [timezone(timedelta(minutes=minutes)) for minutes in (0, 345, -210)]


def broker_settings(host: str, port: int, controller_port: int, folder: Path) -> dict[str, object]:
    """The settings of one node that is broker and controller."""
    return {
        "node.id": 1,
        "process.roles": "broker,controller",
        "listeners": f"PLAINTEXT://{host}:{port},CONTROLLER://{host}:{controller_port}",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": f"1@{host}:{controller_port}",
        "log.dirs": folder,
        "log.cleaner.dedupe.buffer.size": 1 << 22,
        "num.partitions": PARTITIONS,
        "offsets.topic.num.partitions": 1,
        "offsets.topic.replication.factor": 1,
        "transaction.state.log.num.partitions": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
    }


def broker_commands(settings: Path) -> tuple[tuple[str | Path, ...], tuple[str | Path, ...]]:
    """The commands that prepare a broker's folder, and that run the broker."""
    java = ("java", "-Xmx256m", *QUICK_JVM, "-cp", f"{software.kafka()}/*")
    storage = ("kafka.tools.StorageTool", "format", "--cluster-id", "questdb-sf-clusters-AA")
    return (*java, *storage, "--config", settings), (*java, "kafka.Kafka", settings)


def start_broker(machine: Machine) -> None:
    settings = broker_settings("kafka", PORT, 9093, machine.folder("kafka"))
    prepare, run = broker_commands(machine.properties("kafka.properties", settings))
    machine.start("kafka", *prepare).wait()
    machine.await_port(PORT, machine.start("kafka", *run))


def _malformed(number: int, whole: bytes) -> bytes | None:
    """One of the ways in which a message goes wrong. Some are equal, and each still needs its own letter."""
    kinds = (
        whole[:-7],
        whole.replace(b'"fare": ', b'"fare": "free", "was": '),
        whole.replace(b'"at": ', b'"at": "03/02/2026", "was": '),
        b'{"city": "Oslo"}',
        f"ride {number}: 'Köln'\n\t\\".encode(),
        b"\xff\xfe\x00" + whole,
        # from_json accepts these seven, and changes each.
        b'{"at": "08:00"}',
        b'{"at": "2026"}',
        b'{"at": 18448511299310}',  # as microseconds, it overflows into the year 2026
        b'{"at": "1986-01-01T00:05:00"}',  # the clocks of Kathmandu, where the job runs, skipped it
        b'{"at": "2026-03-29T00:00:00Z", "city": "Z\xfcrich"}',
        rb'{"at": "2026-03-29T00:00:00Z", "city": "cut \ud83d"}',
        whole + b"\n" + whole,
        b"",  # a blank message and a tombstone get neither a row nor a letter
        None,
    )
    return kinds[number % len(kinds)]


def in_order(number: int) -> int:
    """Gives each message a timestamp three milliseconds after the previous one."""
    return number * 3_001


def across_a_week(number: int) -> int:
    """Gives each message a random timestamp within a week, the same in every run."""
    return random.Random(number).randrange(_WEEK_MICROS)


class Topic:
    """Produces messages. ``rides`` and ``malformed`` say what must become of them.

    :param timing: takes a message's number, and returns its microseconds after the earliest timestamp
    """

    def __init__(self, timing: Callable[[int], int] = in_order) -> None:
        self._timing = timing
        self.rides: dict[Place, Ride] = {}
        self.malformed: dict[Place, bytes | None] = {}
        self._problems: list[str] = []
        self._producer = Producer(
            {"bootstrap.servers": f"kafka:{PORT}", "enable.idempotence": True, "log_level": 2}
        )

    @property
    def size(self) -> int:
        """The number of messages."""
        return len(self.rides) + len(self.malformed)

    def send(self, count: int, *, all_good: bool = False) -> None:
        """Produces messages, of which one in 101 is malformed, and waits for the broker."""
        for number in range(self.size, self.size + count):
            offset, partition = divmod(number, PARTITIONS)
            micros = _FIRST_SECOND * 10**6 + self._timing(number)
            at = datetime.fromtimestamp(0, _ZONES[number % 3]) + timedelta(microseconds=micros)
            city, fare = _CITIES[number % len(_CITIES)], number / 7 if number % 11 else None
            ride = {"at": at.isoformat() if number % 5 else micros, "city": city, "fare": fare}
            value: bytes | None = json.dumps(ride, ensure_ascii=number % 2 == 0).encode()
            if number % 101 == 50 and not all_good:
                value = self.malformed[partition, offset] = _malformed(number // 101, value or b"")
            else:
                self.rides[partition, offset] = (micros, city, fare)
            self._producer.produce(TOPIC, value, partition=partition, on_delivery=self._delivered)
            if number % 10_000 == 0:
                self._producer.poll(0)
        if self._producer.flush(60) or self._problems:
            raise RuntimeError(f"the broker did not take every message: {self._problems[:3]}")

    def _delivered(self, error: KafkaError | None, _: Message) -> None:
        if error:
            self._problems.append(str(error))

    @contextlib.contextmanager
    def flowing(self) -> Iterator[None]:
        """Produces about 2,000 messages a second meanwhile."""
        stop = threading.Event()

        def flow() -> None:
            while not stop.wait(0.1):
                self.send(200)

        thread = threading.Thread(target=flow)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()
