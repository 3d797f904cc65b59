"""Where the releases contradict each other, so that no product can offer both forms. The later form stays.

Only a difference between two baselines may stand here; `test_baselines.py` checks that. The upgrade steps in
CHANGELOG.md tell users of these, and of differences in behaviour, which no baseline shows.
"""

_SHIFTED_COUNTERS = """
    frames_dropped rows_dropped reconnect_attempts reconnects_succeeded server_errors error_notifications_dropped
    error_notifications_delivered ack_latency_p50_millis ack_latency_p99_millis ack_latency_max_millis
    backpressure_stalls bytes_used oldest_unacked_millis published_fsn acked_fsn handler_failures
"""

CONTRADICTIONS = {
    "82070a7": {
        "fb678d5 put a new field before these. Construction by keyword and reading work as before": [
            "questdb_sf.doctor.Diagnosis.__init__(findings): parameter moved",
            "questdb_sf.slot_commands.RepairPlan.__init__(watermark): parameter moved",
            *(
                f"questdb_sf.sender.Counters.__init__({name}): parameter moved"
                for name in _SHIFTED_COUNTERS.split()
            ),
        ],
        "fb678d5 has another parameter at this position. It takes the old argument too, so all calls work": [
            "questdb_sf.spark.History.__init__(batches): parameter moved",
            "questdb_sf.spark.history(spark): parameter changed kind",
        ],
    },
}
"""By release and reason, what the guard reports."""
