"""The tests that share one Spark session and one server, or need neither."""
