"""Programs that were written against a release, run against today's product."""
