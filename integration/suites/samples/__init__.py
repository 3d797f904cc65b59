"""Short runs against a container and against Kafka. They cannot share a Spark session with other suites."""
