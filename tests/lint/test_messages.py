"""Every option, CLI command and page mentioned in a message or in the docs must exist."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from integration.bench.bars import BARS
from questdb_sf import cli

REPO = Path(__file__).resolve().parents[2]
SOURCES = sorted(
    path
    for module in ("engine", "tables", "spark")
    for path in (REPO / f"jvm/{module}/src/main").rglob("*.java")
)
PAGES = [*sorted(REPO.glob("*.md")), *sorted((REPO / "docs").rglob("*.md"))]
LITERAL = re.compile(r'"((?:[^"\\\n]|\\.)*)"')
SNAKE = re.compile(r"(?<![\w./${:])[a-z][a-z0-9]*(?:_[a-z0-9]+)+(?![\w/(])")
COMMAND = re.compile(r"questdb-sf (slots|frame|dlq|doctor|check)(?: ([a-z-]+))?")
# snake_case words that are not options or metrics: option values, SQL, examples and command output.
OTHERS = {
    *("http_proxy", "https_proxy", "no_proxy", "unknown_ca", "handshake_failure", "decrypt_error"),
    *("questdb_sf_query", "questdb_sf_table", "questdb_sf_slot", "questdb_sf_code"),  # MDC
    *("unsafe_off", "dead_letter", "retriable_other", "nightly_load"),
    *("parse_messages", "sf_error", "sf_message", "questdb_sf_functions", "ride_bars"),
    "keys_digest",  # of a dead letter
    *("sf_row_id", "to_json", "stale_keys", "once_lost", "once_twice"),
    *("query_id", "last_refresh_finish_timestamp", "refresh_base_table_txn"),
    *(
        "table_name",
        "wal_dedup_row_count_since_start",
        "wal_tables",
        "current_timestamp",
        "from_json",
        "date_trunc",
        "acked_fsn",
        "published_fsn",
    ),
    *("data_type", "information_schema", "table_suspended", "table_type"),
    *("base_table_name", "view_name", "view_sql", "view_status"),
    *("refresh_limit", "refresh_limit_unit", "views_like_10_4", "views_rebuilt_needlessly"),
    *("partition_cols", "table_properties", "max_active_runs"),  # of pipelines and of Airflow
    *("pipeline_command", "start_run"),  # of Spark Connect
    *("lazy_connect", "os_roots", "pem_file", "webpki_roots", "webpki_and_os_roots"),
    *("undelivered_rows_by_slot", "questdb_sf", "full_disk", "not_applicable"),
    *("lanes_ended", "rows_received", "unexpected_duplicates", "lost_silently", "rows_lost"),
    *("property_path", "batch_vs_unlimited", "others_refused", "peak_connections"),
    *("assert_count", "await_count", "start_server"),  # fixtures
    *("pytest_plugins", "start_job"),  # of the page on testing
    *("a_b", "avg_v", "window_start", "window_end"),  # names of columns
    *("descriptor_growth", "heap_bytes", "heap_growth"),  # of make soak
    *("silent_losses", "false_alarms", "doubled_without_cause"),  # of make kills
    "false_green",  # of make simulate
    *("framed_letters_twice", "refused_unlisted"),  # of make combinations
    *("windows_passed", "arm_passed", "internals_fatal", "internals_silent"),  # of make platforms
    "predicates_differing",  # of make conformance
    *("flush_200_tables_vs_released", "requests_batch_200_tables"),  # of make far
    *("requests_small_write", "requests_small_read", "requests_insert"),
    *(
        "server_mappings_added",
        "flush_bytes_day_365_vs_day_1",
        "statements_per_batch",
    ),  # of make aged
    *("small_read_bytes_grown_vs_empty", "heap_end_vs_warm", "threads_end_vs_warm"),
    *("console_errors", "seconds_to_show_outage", "history_of_day"),  # of make ui and the tab
    "green_while_stuck",
    *("touched_outside", "tables_left", "view_rows_lost", "gaps_with_keys"),  # of make reruns
    *("views_wrong_unwarned", "refused_without_conflict", "insert_overwrite"),
    *("tpch_loaded", "tpch_equal"),  # of make reads
    *("tpcds_equal", "tpcds_empty", "worst_vs_no_pushdown", "sql_tests", "by_spark"),
    # the test server's scripts and counters of reads
    *("query_timeout_millis", "read_batch_rows", "read_delay_millis", "read_drop_after_batches"),
    *("read_drop_times", "read_batches", "read_bytes_sent", "read_queries"),
    *("read_connections", "read_connections_total"),
    *("questdb_sf_types", "table_key", "table_id", "table_directory"),  # the record of types
    *("column_name", "column_type", "spark_type", "session_zone"),
    *("replica_batch_count", "table_row_count", "wal_tx_count", "wal_tx_size_max", "wal_txn"),
    *("invalidation_reason", "unix_micros", "bid_size"),
    *("last_refresh_start_timestamp", "period_length", "refresh_type"),
    *BARS,  # the figures of make bench
    "zero_for_null",  # an argument of Sender.write
    *("await_visible", "alarm_file"),  # a function, and a variable of an example
    "row_hash",  # a key of a dead letter
    *("create_sink", "one_liners", "over_5_lines", "slowest_seconds"),
    *("cures_followed", "cures_failed", "from_protobuf"),
    *("posix_fallocate", "batch_cap", "written_on", "noted_at", "waiting_since", "row_number"),
}


def documented(page: str) -> set[str]:
    """Names in the first column of a page's tables."""
    lines = (REPO / "docs" / page).read_text(encoding="utf-8").splitlines()
    cells = [line.split("|")[1] for line in lines if line.startswith("| `")]
    return {name for cell in cells for name in re.findall(r"`(\w+)`", cell)}


def texts(source: Path) -> Iterator[str]:
    """Yields a file's string literals, merging those joined by +."""
    code = re.sub(r"/\*.*?\*/|//[^\n]*", "", source.read_text(encoding="utf-8"), flags=re.DOTALL)
    yield from LITERAL.findall(re.sub(r'"\s*\+\s*"', "", code))


def commands(text: str) -> Iterator[list[str]]:
    for topic, name in COMMAND.findall(text):
        yield [topic] if topic in ("check", "doctor") or not name else [topic, name]


def accepted(command: list[str]) -> bool:
    with pytest.raises(SystemExit) as end:
        cli.main([*command, "--help"])
    return end.value.code == 0


def test_messages_name_options_that_exist() -> None:
    known = documented("options.md") | documented("metrics.md") | OTHERS
    assert {"sf_dir", "frames_replayed", "on_schema_error"} <= known
    strange = {
        f"{source.name}: {word} in {text!r}"
        for source in SOURCES
        for text in texts(source)
        if " " in text
        for word in SNAKE.findall(text)
        if word not in known
    }
    assert not strange, "\n".join(sorted(strange))


def test_messages_and_pages_name_commands_and_pages_that_exist() -> None:
    found = {
        tuple(command)
        for path in [*SOURCES, *PAGES]
        for text in ([path.read_text()] if path.suffix == ".md" else texts(path))
        for command in commands(text)
    }
    assert ("slots", "drain") in found
    for command in sorted(found):
        assert accepted(list(command)), command
    for source in SOURCES:
        for text in texts(source):
            for page in re.findall(r"docs/[\w/-]+\.md", text):
                assert (REPO / page).is_file(), f"{source.name}: {page}"


def names_in_python() -> set[str]:
    """Modules, functions, classes, fields and parameters of the Python package."""
    names: set[str] = set()
    for path in (REPO / "python/src/questdb_sf").rglob("*.py"):
        names |= {path.stem, path.parent.name}
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.FunctionDef | ast.ClassDef):
                names.add(node.name)
            elif isinstance(node, ast.arg):
                names.add(node.arg)
            elif isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name):
                names.add(node.target.id)
    return names


def test_pages_name_options_that_exist() -> None:
    known = documented("options.md") | documented("metrics.md") | names_in_python() | OTHERS
    strange = {
        f"{page.name}: {word}"
        for page in PAGES
        for word in re.findall(r"`(\w+)(?:=[^`]*)?`", page.read_text(encoding="utf-8"))
        if SNAKE.fullmatch(word) and word not in known
    }
    assert not strange, "\n".join(sorted(strange))
