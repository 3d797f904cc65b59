"""Today's product against what the last release documented, and what each release left on disk. See `record.py`."""
