"""The sender and the command line against a server, without Spark."""
