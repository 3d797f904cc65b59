"""The Python sender in processes of its own, against servers that fail, and with millions of rows."""
