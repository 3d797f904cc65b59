"""Follows the manual's recipe for Avro and Protobuf, and the advice on Protobuf's zeros. Needs Spark's two packages."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

from integration.proofs.mistakes.cures import ALL, IDS, VALUE
from integration.proofs.mistakes.follow import MICROS, Cure, prepared, verify
from integration.proofs.mistakes.job import Job
from integration.proofs.mistakes.steps import reading
from tests.harness.database import QuestDb
from tests.harness.pages import block
from tests.harness.server import REPOSITORY

FORMATS = ("avro", "protobuf")
_FIELDS = {"at": "double", "id": "long", "fare": "double", "paid": "boolean", "note": "string"}
OFFSETS = {"topic": "'t'", "partition": "0", "offset": "id"}
STORED_OFFSETS = {"topic": 4 * ["t"], "partition": 4 * [0], "offset": IDS}
_RIDE = {
    "ts": None,
    "value": f"struct({MICROS} / 1e6 AS at, id, id / 2 AS fare, id > 1 AS paid, '' AS note,"
    " struct(id AS zone) AS place, array_repeat('a', int(id % 2)) AS tags)",
}
_UNIT = {"timestamp_unit": "s"}
_OPTIONS = _UNIT | {"timestamp": "at", "unsupported": "flatten"}
_TABLE = ["fare DOUBLE", "paid BOOLEAN", "note VARCHAR", "place_zone LONG", "tags VARCHAR"]
_STORED = {
    "fare": [0, 0.5, 1, 1.5],
    "paid": [False, False, True, True],
    "note": 4 * [""],
    "place_zone": [0, 1, 2, 3],
    "tags": 2 * ["[]", '["a"]'],
}
_DAMAGED, _EMPTY, _TOMBSTONE = 4, 5, 6


def packages() -> str:
    """Returns the value of ``spark.jars.packages``."""
    import pyspark

    scala = "2.12" if pyspark.__version__ < "4" else "2.13"
    return ",".join(
        f"org.apache.spark:spark-{name}_{scala}:{pyspark.__version__}" for name in FORMATS
    )


def protobuf_zeros(work: Path) -> Cure:
    """The cure for ``from_protobuf`` with its default options."""
    from pyspark.sql.protobuf.functions import from_protobuf

    descriptor, value = _encoded("protobuf", work)

    def decoding(options: dict[str, str]) -> Any:
        record = from_protobuf(value, "Ride", descriptor, options)
        return lambda rows: rows.select(record.alias("record")).select("record.*")

    def give(job: Job, option: str, setting: str) -> None:
        job.shape = decoding({option: setting})

    step = reading(r"from_protobuf.*give it the option (\S+)=(\w+)", give)
    return Cure(
        "protobuf's zeros", ALL, VALUE, [step], _OPTIONS, _RIDE, _STORED, _TABLE, shape=decoding({})
    )


def follow_recipe(name: str, context: str, spark: Any, server: QuestDb, work: Path) -> None:
    """Raises unless the recipe stores the good messages, keeps the bad ones and skips a tombstone."""
    from pyspark.sql import functions as sf

    page: dict[str, Any] = {}
    exec(block(REPOSITORY / "docs/sources.md", "from_avro"), page)
    definition, good = _encoded(name, work)
    value = sf.when(sf.col("id") < _DAMAGED, good).when(sf.col("id") == _DAMAGED, sf.expr("X'FF'"))
    value = value.when(sf.col("id") == _EMPTY, sf.expr("X''"))
    recipe = Cure(
        name,
        context,
        "",
        [],
        page["sink_options"] | _UNIT | {"dead_letter_dir": "{work}/letters"},
        _RIDE | OFFSETS,
        _STORED | STORED_OFFSETS | {"undecoded": ...},
        [*_TABLE, "topic SYMBOL", '"partition" INT', '"offset" LONG', "undecoded BINARY"],
        shape=lambda rows: page["decoded"](rows.withColumn("value", value), page[name](definition)),
    )
    job = prepared(recipe, context, spark, server, work)
    job.feed.add({"id": number} for number in range(_TOMBSTONE + 1))
    verify(recipe, job)
    files = (job.work / "letters").glob("*.jsonl")
    rows = [json.loads(line)["row"] for file in files for line in file.read_text().splitlines()]
    kept = {(row["offset"], base64.b64decode(row["undecoded"])) for row in rows}
    assert kept == {(_DAMAGED, b"\xff"), (_EMPTY, b"")}, f"the letters are {rows}"


def _encoded(name: str, work: Path) -> tuple[str, Any]:
    """Returns the schema or the descriptor's path, and the column ``value`` in that format."""
    from google.protobuf.descriptor_pb2 import FileDescriptorSet
    from pyspark.sql.avro.functions import to_avro
    from pyspark.sql.protobuf.functions import to_protobuf

    if name == "avro":
        nested = {
            "place": {
                "type": "record",
                "name": "Place",
                "fields": [{"name": "zone", "type": "long"}],
            },
            "tags": {"type": "array", "items": "string"},
        }
        fields = [{"name": field, "type": kind} for field, kind in {**_FIELDS, **nested}.items()]
        schema = json.dumps({"type": "record", "name": "Ride", "fields": fields})
        return schema, to_avro("value", schema)
    files = FileDescriptorSet()
    ride = files.file.add(name="ride.proto", syntax="proto3").message_type.add(name="Ride")
    kinds = {
        "long": "TYPE_INT64",
        "double": "TYPE_DOUBLE",
        "boolean": "TYPE_BOOL",
        "string": "TYPE_STRING",
    }
    for number, (field, kind) in enumerate(_FIELDS.items(), 1):
        ride.field.add(name=field, number=number, type=kinds[kind], label="LABEL_OPTIONAL")
    ride.oneof_decl.add(name="_at")  # how protoc declares an optional field
    ride.field[0].proto3_optional, ride.field[0].oneof_index = True, 0
    ride.nested_type.add(name="Place").field.add(name="zone", number=1, type="TYPE_INT64")
    ride.field.add(name="place", number=6, type="TYPE_MESSAGE", type_name=".Ride.Place")
    ride.field.add(name="tags", number=7, type="TYPE_STRING", label="LABEL_REPEATED")
    path = work / "ride.desc"
    if not path.exists():
        path.write_bytes(files.SerializeToString())
    return str(path), to_protobuf("value", "Ride", str(path))
