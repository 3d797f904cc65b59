"""Messages in the shapes that well-known feeds have, and the rows that each must give. The values are made up."""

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
PRICE = "DECIMAL(18,8)"
NESTED = {"unsupported": "flatten"}
NANOS = {"column_types": "time TIMESTAMP_NS"}

MARKETS = {
    "Coinbase ticker": Shape(
        [
            '{"type":"ticker","sequence":9007199254740993,"product_id":"ETH-EUR","price":"2710.35",'
            '"side":"buy","time":"2026-01-01T07:00:00.061769Z","last_size":"0.00000001"}'
        ],
        f"time TIMESTAMP, product_id STRING, sequence LONG, price DOUBLE, last_size {PRICE}",
        [[at("061769"), "ETH-EUR", 9007199254740993, 2710.35, "0.00000001"]],
    ),
    "Bitstamp book": Shape(
        [
            f'{{"data":{{"timestamp":"{S}","microtimestamp":"{S}000250","bids":[["99.5","2"],["99","0.1"]],'
            '"asks":[]},"channel":"diff_order_book_btceur","event":"data"}'
        ],
        f"data STRUCT<microtimestamp TIMESTAMP, bids {BOOK}, asks {BOOK}>, channel STRING",
        [[at("000250"), [[99.5, 2], [99, 0.1]], [], "diff_order_book_btceur"]],
        NESTED | {"timestamp": "data.microtimestamp"},
    ),
    "Kraken futures book": Shape(
        [f'{{"feed":"book","side":"sell","seq":7,"price":34981,"qty":0,"timestamp":{MS + 5}}}'],
        "timestamp TIMESTAMP, side STRING, seq LONG, price DOUBLE, qty DOUBLE",
        [[at("005000"), "sell", 7, 34981, 0]],
    ),
    "Binance futures depth": Shape(
        [
            f'{{"e":"depthUpdate","E":{MS + 9},"T":{MS + 7},"s":"BTCUSDT","U":157,"u":160,"pu":149,'
            '"b":[["0.0024","10"]],"a":[["0.0026","100"]]}'
        ],
        f"T TIMESTAMP, s STRING, pu LONG, b {BOOK}, a {BOOK}",
        [[at("007000"), "BTCUSDT", 149, [[0.0024, 10]], [[0.0026, 100]]]],
    ),
    "Binance trade": Shape(
        [
            f'{{"e":"trade","E":{MS + 2},"s":"BNBBTC","t":12345,"p":"0.001","q":"100","T":{MS + 1},'
            '"m":false,"M":true}'
        ],
        f"T TIMESTAMP, id LONG, s STRING, p {PRICE}, q DOUBLE, m BOOLEAN",
        [[at("001000"), 12345, "BNBBTC", "0.00100000", 100, False]],
        {"json_fields": "id t"},
    ),
    "Binance kline": Shape(
        [
            f'{{"e":"kline","E":{MS + 3},"s":"BNBBTC","k":{{"t":{MS},"T":{MS + 999},"i":"1s","L":200,'
            '"l":"0.0015","v":"1000","V":"500","x":true}}'
        ],
        "t TIMESTAMP, closed TIMESTAMP, s STRING, l DOUBLE, v DOUBLE, bought DOUBLE, x BOOLEAN",
        [[at(), at("999000"), "BNBBTC", 0.0015, 1000, 500, True]],
        change={"json_rows": "k", "json_fields": "closed T, s $.s, bought V"},
    ),
    "Binance spot depth": Shape(
        [f'{{"e":"depthUpdate","E":{MS},"U":157,"u":160,"b":[["0.0024","10"]],"a":[]}}'],
        f"E TIMESTAMP, u LONG, b {BOOK}, a {BOOK}",
        [[at(), 160, [[0.0024, 10]], []]],
    ),
    "Binance quote": Shape(
        [f'{{"u":4009,"E":{MS},"b":"25.35","B":"31.21","a":"25.36","A":"40.66"}}'],
        "E TIMESTAMP, b DOUBLE, bid_size DOUBLE, a DOUBLE, ask_size DOUBLE",
        [[at(), 25.35, 31.21, 25.36, 40.66]],
        {"json_fields": "bid_size B, ask_size A"},
    ),
    "Bybit trades": Shape(
        [
            f'{{"topic":"publicTrade.BTCUSDT","ts":{MS + 4},"data":[{{"T":{MS + 1},"s":"BTCUSDT",'
            f'"S":"Buy","v":"0.001","BT":false}},{{"T":{MS + 2},"s":"BTCUSDT","S":"Sell","v":"2","BT":true}}]}}'
        ],
        "T TIMESTAMP, s STRING, side STRING, v DOUBLE, BT BOOLEAN",
        [
            [at("001000"), "BTCUSDT", "Buy", 0.001, False],
            [at("002000"), "BTCUSDT", "Sell", 2, True],
        ],
        change={"json_rows": "data", "json_fields": "side S"},
    ),
    "OKX trades": Shape(
        [
            f'{{"data":[{{"tradeId":"130","px":"42219.9","ts":"{MS}"}},{{"tradeId":"131",'
            f'"px":"1.123456789012345678","ts":"{MS}"}}],"arg":{{"instId":"BTC-USDT"}}}}'
        ],
        "ts TIMESTAMP, tradeId LONG NOT NULL, px DECIMAL(30,18), pair STRING",
        [
            [at(), 130, "42219.900000000000000000", "BTC-USDT"],
            [at(), 131, "1.123456789012345678", "BTC-USDT"],
        ],
        {"dedup_keys": "tradeId"},
        {"json_rows": "data", "json_fields": "pair $.arg.instId"},
    ),
    "OKX funding": Shape(
        [f'{{"ts":"{MS}","fundingRate":"0.0001875","nextFundingRate":"","nextFundingTime":""}}'],
        "ts TIMESTAMP, fundingRate DOUBLE, nextFundingRate DOUBLE, nextFundingTime TIMESTAMP",
        [[at(), 0.0001875, None, None]],
        change={"json_nulls": "''"},
    ),
    "Kraken trades": Shape(
        [
            f'[337,[["5541.2","0.15","{S}.321597","s","l",""],["5541.2","0.02","{S}.321597","b","l",""]],'
            '"trade","XBT/USD"]'
        ],
        "ts TIMESTAMP, n INT, price DOUBLE, volume DOUBLE, side STRING, pair STRING",
        [
            [at("321597"), 0, 5541.2, 0.15, "s", "XBT/USD"],
            [at("321597"), 1, 5541.2, 0.02, "b", "XBT/USD"],
        ],
        {"dedup_keys": "pair,n"},
        {
            "json_rows": "[1]",
            "json_fields": "price [0], volume [1], ts [2], side [3], pair $[3], n #",
        },
    ),
    "Polygon": Shape(
        [
            f'[{{"ev":"T","sym":"MSFT","p":114.125,"s":100,"c":[0,12],"t":{MS}}},'
            f'{{"ev":"T","sym":"AAPL","p":200,"s":1,"t":{MS + 1}}}]',
            "[]",
        ],
        "t TIMESTAMP, sym STRING, p DOUBLE, s INT, c STRING",
        [[at(), "MSFT", 114.125, 100, "[0,12]"], [at("001000"), "AAPL", 200, 1, None]],
        change={"json_rows": "$"},
    ),
    "Databento": Shape(
        [f'{{"hd":{{"ts_event":"{S}123456789","instrument_id":5482}},"price":"3720250000000"}}'],
        "hd STRUCT<ts_event TIMESTAMP, instrument_id LONG>, price LONG",
        [[at("123456789"), 5482, 3720250000000]],
        NESTED | {"timestamp": "hd.ts_event"},
        {"column_types": "hd.ts_event TIMESTAMP_NS"},
    ),
    "17 digits": Shape(
        [f'{{"ts":{S},"bid":0.10000000000000001,"ask":19.989999999999998}}'],
        "ts TIMESTAMP, bid DOUBLE, ask DOUBLE",
        [[at(), 0.1, 19.99]],
    ),
}

SENSORS = {
    "Telegraf": Shape(
        [f'{{"fields":{{"used":41.5,"n":3}},"name":"mem","tags":{{"host":"a"}},"timestamp":{S}}}'],
        "timestamp TIMESTAMP, fields STRUCT<used DOUBLE, n LONG>, tags STRUCT<host STRING>",
        [[at(), 41.5, 3, "a"]],
        change=NESTED,
    ),
    "Tasmota": Shape(
        ['{"Time":"2026-01-01T12:30:00","ENERGY":{"Total":3.185,"Power":12},"TempUnit":"C"}'],
        "time TIMESTAMP, energy STRUCT<total DOUBLE, power INT>",
        [[at(), 3.185, 12]],
        change=NESTED,
    ),
    "Zigbee2MQTT": Shape(
        [
            '{"last_seen":"2026-01-01T08:00:00+01:00","battery":97,"occupancy":true}',
            '{"last_seen":"2026-01-01T08:00:00.5+01:00","battery":96}',
        ],
        "last_seen TIMESTAMP, battery INT, occupancy BOOLEAN",
        [[at(), 97, True], [at("500000"), 96, False]],
        change={"nulls_boolean": "zero"},
    ),
    "The Things Network": Shape(
        [
            '{"end_device_ids":{"device_id":"d1"},"received_at":"2026-01-01T07:00:00.787234567Z",'
            '"uplink_message":{"f_cnt":9,"rx_metadata":[{"rssi":-35},{"rssi":-90}]}}'
        ],
        "time TIMESTAMP, device STRING, rssi INT",
        [[at("787234567"), "d1", -35]],
        {
            "json_fields": "time received_at, device end_device_ids.device_id,"
            " rssi uplink_message.rx_metadata[0].rssi"
        },
        NANOS,
    ),
    "OpenTelemetry": Shape(
        [
            '{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"gauge":{"dataPoints":['
            f'{{"timeUnixNano":"{S}000001000","asDouble":0.5}},{{"timeUnixNano":"{S}000002000","asDouble":1}}]}},'
            f'"name":"cpu"}},{{"name":"mem","gauge":{{"dataPoints":[{{"timeUnixNano":"{S}000003000",'
            '"asDouble":7}]}}]}]}]}'
        ],
        "timeUnixNano TIMESTAMP, name STRING, asDouble DOUBLE",
        [[at("000001"), "cpu", 0.5], [at("000002"), "cpu", 1], [at("000003"), "mem", 7]],
        change={
            "json_rows": "resourceMetrics.scopeMetrics.metrics.gauge.dataPoints",
            "json_fields": "name $.resourceMetrics.scopeMetrics.metrics.name",
        },
    ),
    "fractional seconds": Shape(
        [f'{{"time":{S}.1234567,"v":1}}'],
        "time TIMESTAMP, v INT",
        [[at("123456"), 1]],
        change={"time_precision": "truncate"},
    ),
    "compact date": Shape(
        ['{"time":"202601011230","v":1}'],
        "time TIMESTAMP, v INT",
        [[at(), 1]],
        change={"json_formats": "time yyyyMMddHHmm"},
    ),
}

APPLICATIONS = {
    "GitHub": Shape(
        [
            '{"id":"2489651045","actor":{"login":"a"},"payload":{"size":1,"commits":[]},'
            '"public":true,"created_at":"2026-01-01T07:00:00Z"}'
        ],
        "created_at TIMESTAMP, id LONG, actor STRUCT<login STRING>, payload STRING",
        [[at(), 2489651045, "a", '{"size":1,"commits":[]}']],
        change=NESTED,
    ),
    "Docker": Shape(
        ['{"log":"ready\\n","stream":"stdout","time":"2026-01-01T07:00:00.529382719Z"}'],
        "time TIMESTAMP, log STRING",
        [[at("529382719"), "ready\n"]],
        change=NANOS,
    ),
    ".NET": Shape(
        ['{"Time":"2026-01-01T09:00:00.1234567+02:00","Ticks":639028476001234560}'],
        "time TIMESTAMP, ticks TIMESTAMP",
        [[at("123456700"), at("123456")]],
        {"json_formats": "ticks ticks"},
        NANOS,
    ),
    "nginx": Shape(
        ['{"time_local":"01/Jan/2026:08:00:00 +0100","status":"502","upstream_time":"-"}'],
        "time_local TIMESTAMP, status INT, upstream_time DOUBLE",
        [[at(), 502, None]],
        change={"json_formats": "time_local 'dd/MMM/yyyy:HH:mm:ss Z'", "json_nulls": "-"},
    ),
    "nested ECS key": Shape(
        ['{"@timestamp":"2026-01-01T07:00:00Z","log":{"level":"warn"}}'] * 200,
        "`@timestamp` TIMESTAMP, `log.level` STRING",
        [[at(), "warn"]] * 200,
        {"column_names": "clean", "timestamp": "@timestamp"},
        {"json_fields": "`log.level` log.level"},
    ),
    "Connect envelope": Shape(
        [f'{{"schema":{{"type":"struct","fields":[]}},"payload":{{"at":{MS},"fare":12.5}}}}'],
        "at TIMESTAMP, fare DOUBLE",
        [[at(), 12.5]],
        change={"json_rows": "payload"},
    ),
    "overlooked envelope": Shape(
        [f'{{"ts_ms":{MS},"op":"c","after":{{"id":{n},"fare":1.5}}}}' for n in range(3)],
        "ts_ms TIMESTAMP, id INT, fare DOUBLE",
        [[at(), n, 1.5] for n in range(3)],
        {"dedup_keys": "id"},
        {"json_rows": "after", "json_fields": "ts_ms $.ts_ms"},
    ),
    "plain Debezium": Shape(
        [f'{{"before":null,"after":{{"id":1,"name":"Zoë"}},"op":"c","ts_ms":{MS}}}', None],
        "ts_ms TIMESTAMP, op STRING, after STRUCT<id INT, name STRING>",
        [[at(), "c", 1, "Zoë"]],
        change=NESTED,
    ),
    "Debezium dates and decimals": Shape(
        [f'{{"at":{MS},"born":-1,"price":"B1vN","rate":{{"scale":3,"value":"/w=="}}}}'],
        "at TIMESTAMP, born DATE, price DECIMAL(9,2), rate DECIMAL(9,4)",
        [[at(), "1969-12-31T00:00:00.000000Z", "4822.53", "-0.0010"]],
        change={"json_formats": "born days, price base64, rate base64"},
    ),
    "early Debezium time": Shape(
        [f'{{"at":{MS},"since":{S}000000}}', f'{{"at":{MS + 1},"since":5097600000000}}'],
        "at TIMESTAMP, since TIMESTAMP",
        [[at(), at()], [at("001000"), "1970-03-01T00:00:00.000000Z"]],
        change={"timestamp_units": "since us"},
    ),
}

SHAPES = MARKETS | SENSORS | APPLICATIONS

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
    "objects keyed by device and time": Shape(
        [
            f'{{"devices":{{"pump.1":{{"{S}":{{"bar":2.5}},"fw":7,"{S + 1}":{{"bar":3}}}},'
            f'"Lüfter \\"2\\"":{{"{S}":{{}}}},"idle":{{}}}}}}'
        ],
        "ts TIMESTAMP, device STRING NOT NULL, fw INT, bar DOUBLE",
        [[at(), "pump.1", 7, 2.5], [LATER, "pump.1", 7, 3], [at(), 'Lüfter "2"', None, None]],
        {
            "json_rows": "devices[each][each]",
            "json_fields": "ts [key], device $.devices[key], fw $.devices[each].fw",
        },
    ),
    "both sides of a book": Shape(
        [
            f'{{"book":{{"asks":[["new",100.5,2],["delete",101,0]],"seq":9,"bids":[["new",99.5,1]],"at":{MS}}}}}',
            f'{{"book":{{"at":{MS + 1000},"bids":[],"asks":[["change",100.5,3]]}}}}',
        ],
        "ts TIMESTAMP, side STRING, action STRING, price DOUBLE, size LONG",
        [
            [at(), "asks", "new", 100.5, 2],
            [at(), "asks", "delete", 101, 0],
            [at(), "bids", "new", 99.5, 1],
            [LATER, "asks", "change", 100.5, 3],
        ],
        {
            "json_rows": "book[bids|asks]",
            "json_fields": "ts $.book.at, side [key], action [0], price [1], size [2]",
        },
    ),
}
