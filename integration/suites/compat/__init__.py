"""The last release's programs, and stored data that takes several JVMs to open, against today's product."""
