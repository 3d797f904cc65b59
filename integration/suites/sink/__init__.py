"""The sink on the shared Spark session, against servers that are away, killed or guarded."""
