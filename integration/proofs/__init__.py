"""``make proofs``: a short sample of every long proof, so that none breaks unnoticed."""
