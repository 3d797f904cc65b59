"""``python -m integration.proofs NAME [ARGUMENTS]`` runs one proof, as ``make NAME`` does after its build."""

import sys

from integration.proofs.runner import main

sys.exit(main(sys.argv[1:]))
