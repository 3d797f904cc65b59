"""The keywords of Sender. Made from the JVM's table by `make reference`: change them there."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import Literal, TypedDict

_Policy = Literal["auto", "halt", "terminal", "drop", "retry", "retriable", "retriable_other"]


class Keys(TypedDict, total=False):
    """The keys of a connect string. ``None`` sets nothing."""

    addr: str | Sequence[str] | None
    tls: bool | None
    tls_verify: Literal["on", "unsafe_off"] | None
    tls_ca: Literal["webpki_roots", "os_roots", "webpki_and_os_roots", "pem_file"] | None
    tls_roots: str | os.PathLike[str] | None
    tls_roots_password: str | None
    client_cert: str | os.PathLike[str] | None
    client_key: str | os.PathLike[str] | None
    client_key_password: str | None
    proxy: str | None
    proxy_username: str | None
    proxy_password: str | None
    username: str | None
    password: str | None
    token: str | None
    owned_by: str | None
    client_id: str | None
    sql_path: str | None
    record_types: bool | None
    allow: str | Sequence[str] | None
    nulls_boolean: Literal["error", "zero"] | None
    nulls_byte: Literal["error", "zero"] | None
    nulls_short: Literal["error", "zero"] | None
    ntz_zone: str | None
    connect_timeout: int | None
    auth_timeout_ms: int | None
    ack_timeout_millis: int | None
    reconnect_initial_backoff_millis: int | None
    reconnect_max_backoff_millis: int | None
    reconnect_max_duration_millis: int | None
    initial_connect_retry: bool | Literal["off", "false", "on", "sync", "true", "async"] | None
    request_durable_ack: bool | str | None
    durable_ack_keepalive_interval_millis: int | None
    auto_flush: bool | None
    auto_flush_rows: int | Literal["off"] | None
    auto_flush_bytes: int | str | None
    auto_flush_interval: int | Literal["off"] | None
    init_buf_size: int | str | None
    max_buf_size: int | str | None
    max_name_len: int | None
    frame_rows: int | None
    frame_bytes: int | str | None
    max_symbols_per_slot: int | None
    close_flush_timeout_millis: int | None
    sf_dir: str | os.PathLike[str] | None
    sender_id: str | None
    target_id: str | None
    sf_max_segment_bytes: int | str | None
    sf_max_total_bytes: int | str | None
    sf_min_free_bytes: int | str | None
    sf_durability: Literal["memory", "periodic", "flush", "append"] | None
    sf_sync_interval_millis: int | None
    sf_format: Literal["1", "2"] | None
    sf_append_deadline_millis: int | None
    drain_orphans: bool | Literal["off", "false", "own", "all", "on", "true"] | None
    max_background_drainers: int | None
    on_server_error: _Policy | None
    on_schema_error: _Policy | None
    on_parse_error: _Policy | None
    on_security_error: _Policy | None
    on_write_error: _Policy | None
    on_internal_error: _Policy | None
    on_unknown_error: _Policy | None
    error_inbox_capacity: int | None
    max_frame_rejections: int | None
    poison_min_escalation_window_millis: int | None
    catch_up_cap_gap_min_escalation_window_millis: int | None
