"""The sink on the shared Spark session."""
