"""``make reads``: a read gives the same answer as the same rows in Parquet."""
