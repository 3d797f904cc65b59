"""``make reruns``: any job can run again, whatever has interrupted it."""
