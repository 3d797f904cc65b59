"""Each folder is a long proof. They share the ``runner``, the rows of the ``workload``, and the ``verdict``."""
