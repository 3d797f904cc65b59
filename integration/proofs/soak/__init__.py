"""``make soak``: a Spark cluster streams through network faults and kills for a long time."""
