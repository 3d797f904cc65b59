"""What a job reports: health, alarms, warnings, events and the tabs of Spark's UI."""
