"""The connector on the shared Spark session."""
