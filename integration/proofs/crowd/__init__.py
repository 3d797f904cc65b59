"""``make crowd``: more lanes than a server accepts connections, beside another client."""
