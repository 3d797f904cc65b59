"""The everyday tests, which `make test` runs on one Spark session and one server."""
