"""``make kills``: the driver, an executor or the server gets SIGKILL in mid-stream, or committed rows vanish."""
