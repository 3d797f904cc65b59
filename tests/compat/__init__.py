"""Today's product against what each release offered and left on disk. See `record.py`."""
