"""Tables as a whole: Spark SQL, creation, overwrites and recorded types."""
