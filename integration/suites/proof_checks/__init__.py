"""The proofs still run, and can fail. Each file is named after its proof."""
