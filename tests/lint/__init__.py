"""``make lint``: checks of wording and cross-references, which start nothing."""
