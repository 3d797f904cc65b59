"""A pytest plugin that marks the tests of the nightly tier and of the sample for Spark 3.5, and the expected skips.

An entry of a list is a file, a test or one case of a test, written as pytest's node id.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # tools/run_tests.py reads this module before pytest is installed.
    import pytest

NIGHTLY = (
    # Each starts a cluster. test_handlers.py and test_store.py still run on two executors.
    "integration/cluster/test_executors.py",
    "integration/cluster/test_outage.py",
    "integration/cluster/test_speculation.py",
    "integration/cluster/test_handlers.py::test_without_the_plugin_errors_come_with_what_tasks_commit",
    # Each starts drivers of its own. test_driver_killed_in_a_micro_batch still kills and restarts one.
    "integration/cluster/test_restart.py::test_what_goes_wrong_with_adopted_slots_reaches_a_handler",
    "integration/cluster/test_restart.py::test_slots_of_another_target_are_left_alone",
    "integration/cluster/test_restart.py::test_an_older_value_that_is_replayed_later_wins",
    "integration/cluster/test_restart.py::test_python_killed_with_handlers_in_use",
    "integration/cluster/test_restart.py::test_slots_of_a_killed_driver_are_adopted",
    "integration/cluster/test_restart.py::test_the_same_checkpoint_with_another_address",
    # Each starts Spark in one more way, or with one more setting.
    "integration/cluster/test_late_jar.py",
    "integration/cluster/test_session.py",
    "integration/ui/test_connect.py",
    "integration/release/test_examples.py::test_update_mode",
    "integration/release/test_examples.py::test_parquet_files",
    "integration/cluster/test_monitoring.py",
    "integration/cluster/test_submit.py",
    "integration/release/test_docs.py::test_packages_and_scala_work_as_the_page_says",
    "integration/release/test_examples.py::test_scala_in_the_shell",
    "integration/release/test_examples.py::test_java_from_source",
    "integration/release/test_examples.py::test_a_declarative_pipeline",
    "integration/release/test_notebook.py::test_the_example",
    "integration/release/test_notebook.py::test_the_live_table",
    "integration/reruns/test_dbt.py",
    "integration/reruns/test_delta.py",
    "integration/sender/test_process.py::test_beside_pyspark_in_one_process",
    # Each builds, installs or runs the demo. The slow tier builds with Gradle, and runs the wheel on Spark 3.5.
    "integration/release/test_installing.py::test_from_the_wheel_without_any_build_tool",
    "integration/release/test_docs.py::test_make_server_starts_the_local_server",
    "integration/release/test_docs.py::test_the_pages_build_without_a_warning",
    "integration/release/test_docs.py::test_a_single_junit_class_runs_as_the_page_says",
    "integration/release/test_installing.py::test_from_the_git_url_with_maven_alone",
    "integration/release/test_installing.py::test_a_clone_with_stale_jars_and_one_build_tool",
    "integration/release/test_installing.py::test_make_runs_junit_where_no_gradle_9_can_be_had",
    "integration/release/test_installing.py::test_ctrl_c_ends_the_demo",
    "integration/release/test_interpreters.py",
    "integration/release/test_packaging.py::test_wheel_and_sdist_are_the_same_bytes_from_any_place_at_any_time",
    "integration/release/test_trial.py",
    # Each waits for the heartbeat of another write. StagedWriteTest stays.
    "tests/spark/test_reruns.py::test_the_next_write_finishes_one_that_emptied_its_range",
    "tests/spark/test_reruns.py::test_an_unknown_outcome_is_said",
    "tests/spark/test_reruns.py::test_a_live_write_keeps_its_tables",
    "tests/compat/test_later_forms.py::test_the_next_write_recovers_what_a_dead_one_left",
    # Each repeats at volume what smaller tests check.
    "integration/cluster/test_resources.py",
    "integration/sender/test_symbols.py",
    "integration/sender/test_volume.py",
    "integration/sink/test_symbols.py",
    "tests/sender/test_replay.py::test_many_rows_and_a_long_one_are_sent_and_one_too_long_stays",
    # Each is one more case of a test that stays.
    "tests/spark/test_hooks.py::test_no_write_reads_its_own_rows[no extension]",
    "tests/spark/test_declared_types.py::test_lengths_hold_in_an_outage_and_in_a_replay",
    "tests/sender/test_typed_input.py::test_a_schema_saved_by_powershell_and_an_address_from_a_browser",
    "tests/spark/test_catalog.py::test_a_replace_can_be_repeated",
    "tests/spark/test_long_text.py::test_a_long_option_is_cut[words]",
    "tests/spark/test_overwrite.py::test_a_second_run_after_a_stop_between_the_renames[True-False]",
    "tests/spark/test_hooks.py::test_no_write_reads_its_own_rows[only the extension]",
    "tests/spark/test_hooks.py::test_pushdown_and_the_cache_keep_results[only the extension]",
    "tests/spark/test_hooks.py::test_update_mode_keeps_its_rules[extension]",
    "tests/sender/test_typed_input.py::test_names_paths_and_values_survive_the_locale[not installed]",
    "tests/unit/test_slots.py::test_any_flipped_byte_can_be_repaired_and_no_good_frame_before_it_is_lost[0]",
    "tests/unit/test_slots.py::test_any_flipped_byte_can_be_repaired_and_no_good_frame_before_it_is_lost[2]",
    # Each repeats through PySpark what JUnit or an everyday test checks.
    "tests/spark/test_connections.py",
    "integration/sink/test_connect_strings.py",
    "integration/sink/test_dropped_tables.py",
    "integration/sink/test_outages.py",
    "integration/sink/test_security.py::test_tls[roots.p12]",
    # Each starts a JVM to fork at one more moment. test_a_fork_says_that_it_cannot still forks.
    "integration/sender/test_process.py::test_a_child_forked_while_another_thread_writes_is_not_kept_by_its_lock",
    "integration/sender/test_process.py::test_a_child_that_is_forked_at_a_safepoint_ends",
    "integration/sender/test_process.py::test_a_forked_child_ends_by_itself_and_the_parent_goes_on",
    "integration/sender/test_process.py::test_garbage_of_a_forked_child_is_collected_without_the_machine",
    # Each is a short run of a proof or tool, whose subject has everyday tests.
    "integration/reruns/test_reruns.py::test_sequences_with_retried_tasks_equal_the_model",
    "integration/drops/test_drops.py",
    "integration/interop/test_interop.py",
    "integration/mistakes/test_mistakes.py",
    "integration/release/test_audit.py",
    "integration/selftest/test_faults.py::test_faults_compile",
    "integration/torture/test_torture.py",
    "tests/spark/test_fit.py::test_each_value_is_stored_exactly_or_refused_by_name",
    "tests/spark/test_predicates.py",
)
"""What only `make test-all` runs. A JUnit test says the same with ``@Tag("nightly")``."""

OLDEST_SPARK_SAMPLE = (
    # Another version of Jackson.
    "tests/spark/test_json.py::test_each_damaged_message_gives_its_right_row_or_one_letter",
    # The calls of toTable, and the field that has a stream's options.
    "tests/spark/test_to_table.py::test_the_table_exists_when_the_call_returns",
    # The functions of a catalog.
    "tests/spark/test_parse.py::test_a_plan_parses_once_and_shows_no_secret",
    # Types and their conversions, written and read.
    "tests/spark/test_types.py::test_conversions",
    "tests/spark/test_kinds.py::test_a_batch_takes_the_types_of_the_table",
    "tests/spark/test_read_types.py::test_wall_clock_times_follow_their_zone",
    # The nodes of a plan, and the collections of Scala 2.12.
    "tests/spark/test_many_tasks.py::test_an_aggregation_keeps_its_partitions_and_its_checkpoint",
    "tests/spark/test_cures.py::test_read_stream_names_the_batch_read",
    # The interfaces of catalogs and of overwrites.
    "tests/spark/test_catalog.py::test_the_life_of_a_table",
    "tests/spark/test_catalog.py::test_tables_from_rows",
    "tests/spark/test_catalog.py::test_a_missing_table_is_called_missing",
    "tests/spark/test_overwrite.py::test_the_definition_stays",
    "tests/spark/test_reruns.py::test_every_spelling_replaces_one_day",
    "tests/spark/test_one_table.py::test_a_write_gets_the_rows_from_before_it",
    # The extension, and the lookups in its place.
    "tests/spark/test_hooks.py::test_no_write_reads_its_own_rows[no extension]",
    "tests/spark/test_hooks.py::test_update_mode_keeps_its_rules[only the extension]",
    "tests/spark/test_hooks.py::test_no_insert_reads_the_rows_of_another",
    "tests/spark/test_catalog.py::test_any_name_refreshes_or_uncaches_a_table",
    "tests/spark/test_catalog.py::test_a_column_is_qualified_with_or_without_the_namespace",
    "tests/spark/test_united_lengths.py::test_the_catalog[extension]",
    # The interfaces of pushdown.
    "tests/spark/test_scan.py::test_pushed_parts_show_and_keep_the_result",
    "tests/spark/test_scan.py::test_the_size_is_an_upper_bound",
    "tests/spark/test_pushdown.py::test_groups_are_made_by_the_server",
    "tests/spark/test_pushdown.py::test_date_trunc_groups_and_filters_in_the_sessions_zone[America/New_York]",
    "tests/spark/test_pushdown.py::test_a_correlated_count_of_no_rows_is_zero",
    # A stream with its listener, and errors on their way to Python.
    "tests/spark/test_handlers.py::test_handlers_hear_of_starts_ends_and_row_errors",
    "tests/spark/test_exceptions.py",
    # A stream's first trigger, its end and its checkpoint.
    "tests/spark/test_waiting_rows.py::test_a_directory_that_vanished_with_them_raises_the_alarm",
    "tests/spark/test_waiting_rows.py::test_a_scheduled_run_sends_them_before_it_ends",
)
"""What the slow tier repeats on Spark 3.5. The nightly tier repeats all other tests that are marked ``spark``."""

EXPECTED_SKIPS = (
    # The kind of server.
    r"not applicable: \w+, and the server is",
    r"needs SERVER=real",
    # The version of Spark. The environment of Spark 3.5 has neither JPype nor Jupyter.
    r"Spark has .* (from|since) 4\.\d",
    r"^\w+-3\.5 .*could not import '(jpype|nbclient)'",
    # The user's rights.
    r"only root",
    r"may not mount",
    r"needs root and namespaces",
    # The machine.
    r"Disabled on operating system|no /proc|no flock command",
    r"SenderConfigTest.*the variable is set here",
    r"test_interpreters.*got empty parameter set",
    r"Docker cannot (start|run a container) here",
)
"""Patterns for ``PART TEST: REASON``, in pytest and JUnit alike. Any other skip fails the run."""

MARKS = {"nightly": NIGHTLY, "oldest_spark": OLDEST_SPARK_SAMPLE}


def is_expected(skip: str) -> bool:
    """Whether a skip, written as ``PART TEST: REASON``, is declared."""
    return any(re.search(pattern, skip) for pattern in EXPECTED_SKIPS)


def is_listed(node_id: str, entries: Iterable[str]) -> bool:
    """Whether an entry names this test, its file, or the test of which it is a case."""
    return any(node_id == one or node_id.startswith((f"{one}::", f"{one}[")) for one in entries)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Marks the listed tests, so that ``-m`` selects them."""
    for name, entries in MARKS.items():
        if is_listed(item.nodeid, entries):
            item.add_marker(name)
