"""What a release ships: packages, docs and examples, on each supported Python and Spark."""
