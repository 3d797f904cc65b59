"""``make plans``: the sink below the plans that Spark makes on a cluster."""
