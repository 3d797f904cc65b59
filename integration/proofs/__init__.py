"""What the long proofs share: the ``runner``, the rows of the ``workload``, and the ``verdict``."""
