"""Short runs against a container and against Kafka."""
