"""Messages in the shapes that well-known feeds have, and the rows that each must give. The values are made up.

These few run as whole jobs. Add a new feed to ``jvm/spark/src/test/resources/feeds``, which JUnit reads.
"""

from dataclasses import dataclass, field

S, MS = 1_767_250_800, 1_767_250_800_000


def at(fraction="000000"):
    return f"2026-01-01T07:00:00.{fraction}Z"


@dataclass
class Shape:
    """``first`` has the options of a first try, and ``change`` those that its error or warning must name."""

    messages: list
    schema: str
    rows: list
    first: dict = field(default_factory=dict)
    change: dict = field(default_factory=dict)


BOOK = "ARRAY<ARRAY<DOUBLE>>"
NESTED = {"unsupported": "flatten"}

SHAPES = {
    "Bitstamp book": Shape(
        [
            f'{{"data":{{"timestamp":"{S}","microtimestamp":"{S}000250","bids":[["99.5","2"],["99","0.1"]],'
            '"asks":[]},"channel":"diff_order_book_btceur","event":"data"}'
        ],
        f"data STRUCT<microtimestamp TIMESTAMP, bids {BOOK}, asks {BOOK}>, channel STRING",
        [[at("000250"), [[99.5, 2], [99, 0.1]], [], "diff_order_book_btceur"]],
        NESTED | {"timestamp": "data.microtimestamp"},
    ),
    "overlooked envelope": Shape(
        [f'{{"ts_ms":{MS},"op":"c","after":{{"id":{n},"fare":1.5}}}}' for n in range(3)],
        "ts_ms TIMESTAMP, id INT, fare DOUBLE",
        [[at(), n, 1.5] for n in range(3)],
        {"dedup_keys": "id"},
        {"json_rows": "after", "json_fields": "ts_ms $.ts_ms"},
    ),
    "Debezium dates and decimals": Shape(
        [f'{{"at":{MS},"born":-1,"price":"B1vN","rate":{{"scale":3,"value":"/w=="}}}}'],
        "at TIMESTAMP, born DATE, price DECIMAL(9,2), rate DECIMAL(9,4)",
        [[at(), "1969-12-31T00:00:00.000000Z", "4822.53", "-0.0010"]],
        change={"json_formats": "born days, price base64, rate base64"},
    ),
}


LATER = "2026-01-01T07:00:01.000000Z"

LAYOUTS = {
    "parallel arrays": Shape(
        [
            f'[{{"hours":{{"rain":[0.1,null],"time":[{S},{S + 1}],"wind":[{{"kn":3}},{{"kn":4}}]}},"site":"a"}},'
            f'{{"site":"b","hours":{{"time":[{S}],"rain":["7.25"]}}}},{{"hours":{{"time":[],"rain":[]}}}}]'
        ],
        "ts TIMESTAMP, site STRING, rain DOUBLE, knots INT",
        [[at(), "a", 0.1, 3], [LATER, "a", None, 4], [at(), "b", 7.25, None]],
        {
            "json_rows": "hours.time",
            "json_fields": "ts @, site $.site, rain $.hours.rain[#], knots $.hours.wind[#].kn",
        },
    ),
}
