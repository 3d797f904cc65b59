"""``make selftest``: faults planted in the engine, which the other proofs must detect."""
