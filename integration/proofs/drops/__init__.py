"""``make drops``: tables are dropped, renamed, truncated and altered under full load."""
